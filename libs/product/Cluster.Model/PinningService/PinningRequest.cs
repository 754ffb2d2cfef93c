using System.Globalization;
using Ipld;
using Libp2p;

namespace Cluster.Model.PinningService;

/// <summary>
/// A request of the Pinning Service API. It is stored in the pinset as a pin of its own, so that concurrent requests for the same CID never
/// overwrite each other. Its type is "meta-pin": v1.1.6 lists such pins but does not pin them in IPFS.
/// </summary>
public sealed record PinningRequest
{
    private const string ContentKey = "cid";
    private const string UserPrefix = "meta/";
    private const string OwnerKey = "owner";
    private const string MinimumKey = "min";
    private const string MaximumKey = "max";
    private const string ExpiryKey = "until";
    private const string SizeKey = "size";
    private const string RetainedSizeKey = "retained";
    private const string FailureKey = "failure";
    private const string FailedContentKey = "failed-cid";
    private const string ParentKey = "parent";
    private const string NextKey = "next";
    private const string LineageKey = "lineage";
    private const string UploadKey = "upload";
    private const string FirstTimeKey = "since";
    private const string HandedOverKey = "handed";
    private const string HandoverTimeKey = "handed-at";
    private const string NamingTimeKey = "named-at";

    private static readonly long MaxMilliseconds = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    /// <summary>ID of the request, which contains its creation time.</summary>
    public required PinningRequestId Id { get; init; }

    /// <summary>CID of the requested content.</summary>
    public required Cid Cid { get; init; }

    /// <summary>Name that the user chose; empty if there is none.</summary>
    public string Name { get; init; } = string.Empty;

    /// <summary>Metadata that the user attached.</summary>
    public Metadata Meta { get; init; } = Metadata.Empty;

    /// <summary>Addresses of peers that may have the content. A peer ID is not required.</summary>
    public IReadOnlyList<Multiaddr> Origins { get; init; } = [];

    /// <summary>The user with the role <c>pin</c> who made the request; empty for any other. Only such a request stores an expiry, sizes and a failure.</summary>
    public string Owner { get; init; } = string.Empty;

    /// <summary>The copies that the request needs. They are 0 in a request without an owner that an older version has written.</summary>
    public ReplicationFactors Replication { get; init; }

    /// <summary>Time at which the request is removed, to a second; zero for never.</summary>
    public GoTime ExpireAt { get; init; }

    /// <summary>Bytes of the content as far as they were known when the request was made.</summary>
    public long Size { get; init; }

    /// <summary>
    /// Bytes that count until a holder has measured the content: the estimated size of an upload that has left out known blocks. Older
    /// versions have recorded the size of a replaced version here.
    /// </summary>
    public long RetainedSize { get; init; }

    /// <summary>The contents with which this one shares its charge; null if it costs its whole size.</summary>
    public Lineage? Lineage { get; init; }

    /// <summary>The reason why the cluster no longer fetches the content; empty if the request has not failed.</summary>
    public string Failure { get; init; } = string.Empty;

    /// <summary>
    /// Of a hidden request, what it keeps its content for: the entry of the request that has replaced it, or the root of a sharded file.
    /// Undefined for a request that its sender can see.
    /// </summary>
    public Cid Parent { get; init; }

    /// <summary>
    /// Of a user's replaced version, the contents that were to follow it. Peers keep it for as long as one of them is pinned and has no
    /// copy, whoever wants that, so the request and its charge last as long.
    /// </summary>
    public NextVersions Next { get; init; }

    /// <summary>The key of the unfinished upload whose base this request keeps; undefined for any other request.</summary>
    public Cid Upload { get; init; }

    /// <summary>
    /// If this request has replaced others for the same content without a break, the time in the ID of the first one; otherwise 0.
    /// </summary>
    public long FirstMicroseconds { get; init; }

    /// <summary>Whether an administrator has given the request to its owner. The owner's limits then never make it fail.</summary>
    public bool IsHandedOver { get; init; }

    /// <summary>The time of that handover in milliseconds since 1970; 0 if it is not recorded.</summary>
    public long HandoverMilliseconds { get; init; }

    /// <summary>The Unix time at which the owner has last renamed the request by a pin or an upload; 0 if never.</summary>
    public long NamedSeconds { get; init; }

    /// <summary>The time at which the owner has made or received the request; null after a handover without a recorded time.</summary>
    public DateTimeOffset? OwnedSince => IsHandedOver && HandoverMilliseconds == 0
        ? null
        : DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(Math.Max(Id.Microseconds / 1000, HandoverMilliseconds), MaxMilliseconds));

    /// <summary>The time since which the owner has kept the content, in microseconds since 1970. Share links are tied to it.</summary>
    public long KeptSince => FirstMicroseconds > 0 ? FirstMicroseconds : Id.Microseconds;

    /// <summary>Whether the APIs leave the request out. It keeps its content and counts against a quota of bytes like any other.</summary>
    public bool IsHidden => Parent.IsDefined;

    /// <summary>
    /// The CID that the request keeps pinned. A failed one names its own entry, which is never pinned, so that older versions release the content too.
    /// </summary>
    public Cid HeldCid => Failure.Length == 0 ? Cid : Id.ToEntryCid();

    /// <summary>Reads a request from a pin of the pinset.</summary>
    /// <returns>False if the pin is an ordinary one.</returns>
    public static bool TryFromPin(Pin pin, out PinningRequest? request)
    {
        ArgumentNullException.ThrowIfNull(pin);
        request = null;
        if (pin.Type != PinType.Meta || !PinningRequestId.TryFromEntry(pin.Cid.Bytes, out var id) || pin.Options.Metadata is not { } metadata
            || !(metadata.TryGetValue(FailedContentKey, out var content) || metadata.TryGetValue(ContentKey, out content))
            || !Cid.TryParse(content, out var cid, out _))
        {
            return false;
        }

        request = new PinningRequest
        {
            Id = id,
            Cid = cid,
            Name = pin.Options.Name,
            Meta = Metadata.From(metadata
                .Where(static entry => entry.Key.StartsWith(UserPrefix, StringComparison.Ordinal))
                .Select(static entry => KeyValuePair.Create(entry.Key[UserPrefix.Length..], entry.Value))),
            Origins = pin.Options.Origins ?? [],
            Replication = new((int)ReadNumber(metadata, MinimumKey), (int)ReadNumber(metadata, MaximumKey)),
            Parent = metadata.TryGetValue(ParentKey, out var text) && Cid.TryParse(text, out var parent, out _) ? parent : default,
        };
        if (metadata.TryGetValue(OwnerKey, out var owner))
        {
            request = request with
            {
                Owner = owner,
                ExpireAt = ReadNumber(metadata, ExpiryKey) is > 0 and var seconds ? GoTime.FromUnix(seconds) : GoTime.Zero,
                Size = Math.Max(0, ReadNumber(metadata, SizeKey)),
                RetainedSize = Math.Max(0, ReadNumber(metadata, RetainedSizeKey)),
                FirstMicroseconds = Math.Max(0, ReadNumber(metadata, FirstTimeKey)),
                IsHandedOver = metadata.ContainsKey(HandedOverKey),
                HandoverMilliseconds = Math.Max(0, ReadNumber(metadata, HandoverTimeKey)),
                NamedSeconds = Math.Max(0, ReadNumber(metadata, NamingTimeKey)),
                Failure = metadata.GetValueOrDefault(FailureKey, string.Empty),
                Lineage = Lineage.Parse(metadata.GetValueOrDefault(LineageKey)),
                Next = NextVersions.Parse(metadata.GetValueOrDefault(NextKey)),
                Upload = metadata.TryGetValue(UploadKey, out var key) && Cid.TryParse(key, out var upload, out _) ? upload : default,
            };
        }

        return true;
    }

    /// <summary>Returns the part of a counted size that is known to be of this content, and not of the replaced version.</summary>
    public long GetOwnSize(long counted) => counted > RetainedSize ? counted : Math.Min(counted, Size);

    /// <summary>Returns the pin that stores the request in the pinset.</summary>
    public Pin ToPin() => new()
    {
        Cid = Id.ToEntryCid(),
        Type = PinType.Meta,
        Allocations = [],
        MaxDepth = PinDepth.Recursive,
        Timestamp = Id.Created,
        Options = new PinOptions
        {
            Replication = new ReplicationFactors(-1, -1),
            Name = Name,
            Origins = Origins,
            Metadata = Metadata.From(
            [
                KeyValuePair.Create(ContentKey, HeldCid.ToString()),
                .. GetOptionalEntries(),
                .. Meta.Select(static entry => KeyValuePair.Create(UserPrefix + entry.Key, entry.Value)),
            ]),
        },
    };

    /// <summary>Returns the pin that the owner sees. Of the content's pin, which users share, it has only the allocations.</summary>
    public Pin ToOwnedPin(Pin? content) => new()
    {
        Cid = Cid,
        Type = PinType.Data,
        Allocations = Failure.Length == 0 ? content?.Allocations ?? [] : [],
        MaxDepth = PinDepth.Recursive,
        Timestamp = Id.Created.ToStoredPrecision(),
        Author = Owner,
        Options = new PinOptions { Replication = Replication, Name = Name, Origins = Origins, Metadata = Meta.Count == 0 ? null : Meta, ExpireAt = ExpireAt },
    };

    private static long ReadNumber(Metadata metadata, string key) =>
        long.TryParse(metadata.GetValueOrDefault(key), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) ? number : 0;

    private IEnumerable<KeyValuePair<string, string>> GetOptionalEntries()
    {
        // The usual entries come in the order of their keys, which saves sorting them.
        if (Owner.Length > 0 || Replication != default)
        {
            yield return new(MaximumKey, Replication.Maximum.ToString(CultureInfo.InvariantCulture));
            yield return new(MinimumKey, Replication.Minimum.ToString(CultureInfo.InvariantCulture));
        }

        if (IsHidden)
            yield return new(ParentKey, Parent.ToString());
        if (Owner.Length == 0)
            yield break;
        yield return new(OwnerKey, Owner);
        if (Lineage is not null)
            yield return new(LineageKey, Lineage.ToString());
        if (RetainedSize > 0)
            yield return new(RetainedSizeKey, RetainedSize.ToString(CultureInfo.InvariantCulture));
        if (FirstMicroseconds > 0)
            yield return new(FirstTimeKey, FirstMicroseconds.ToString(CultureInfo.InvariantCulture));
        if (Size > 0)
            yield return new(SizeKey, Size.ToString(CultureInfo.InvariantCulture));
        if (!ExpireAt.IsZero)
            yield return new(ExpiryKey, ExpireAt.UnixSeconds.ToString(CultureInfo.InvariantCulture));
        if (Upload.IsDefined)
            yield return new(UploadKey, Upload.ToString());
        if (Next != default)
            yield return new(NextKey, Next.ToString());
        if (IsHandedOver)
            yield return new(HandedOverKey, "1");
        if (HandoverMilliseconds > 0)
            yield return new(HandoverTimeKey, HandoverMilliseconds.ToString(CultureInfo.InvariantCulture));
        if (NamedSeconds > 0)
            yield return new(NamingTimeKey, NamedSeconds.ToString(CultureInfo.InvariantCulture));
        if (Failure.Length == 0)
            yield break;
        yield return new(FailureKey, Failure);
        yield return new(FailedContentKey, Cid.ToString());
    }
}
