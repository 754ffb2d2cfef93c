using System.Globalization;
using Ipld;

namespace Cluster.Model.PinningService;

/// <summary>
/// Marks pins that exist only because of requests of the Pinning Service API; they are removed with the last request. When an administrator
/// or a v1.1.6 peer replaces the pin, the mark is lost. The mark contains the CID, so that metadata copied to another pin (<c>pin
/// update</c>) marks nothing.
/// </summary>
public static class RequestedContent
{
    /// <summary>Metadata key of the mark. REST responses omit it.</summary>
    public const string Key = "pinning-service";

    /// <summary>Whether the pin changes when its last request is removed.</summary>
    public static bool IsMarked(Pin pin) => TryRead(pin, out _);

    /// <summary>Whether the pin exists only because of requests, and is removed with the last one.</summary>
    public static bool IsOwned(Pin pin) => TryRead(pin, out var expiry) && expiry == 0;

    /// <summary>
    /// Returns the pin with the mark. An expiry would end the requests too early, so the mark stores it until the last request is removed.
    /// </summary>
    public static Pin Mark(Pin pin)
    {
        ArgumentNullException.ThrowIfNull(pin);
        var expiry = pin.Options.HasExpiry ? pin.Options.ExpireAt.UnixSeconds : 0;
        var value = expiry == 0 ? pin.Cid.ToString() : string.Create(CultureInfo.InvariantCulture, $"{pin.Cid} {expiry}");
        return pin with
        {
            Options = pin.Options with
            {
                ExpireAt = GoTime.Zero,
                Metadata = Metadata.From([.. pin.Options.Metadata ?? Metadata.Empty, KeyValuePair.Create(Key, value)]),
            },
        };
    }

    /// <summary>Returns metadata with the mark of a content whose fetch counts against a quota: one that spells out the expiry 0.</summary>
    public static Metadata MarkMetered(Metadata? metadata, Cid cid) => Metadata.From([.. metadata ?? Metadata.Empty, KeyValuePair.Create(Key, $"{cid} 0")]);

    /// <summary>
    /// Returns metadata that names the base of an administrator's upload. It uses the key of the mark, which the APIs omit, but its value
    /// marks no content. It counts as metered, so that trackers read every block instead of trusting the base.
    /// </summary>
    public static Metadata RecordBase(Metadata? metadata, Ancestor uploadBase) =>
        Metadata.From([.. metadata ?? Metadata.Empty, KeyValuePair.Create(Key, $"{new Lineage(1, [uploadBase])} 0")]);

    /// <summary>Returns the base that <see cref="RecordBase"/> has recorded; null if there is none.</summary>
    public static Ancestor? FindBase(Metadata? metadata) =>
        metadata?.GetValueOrDefault(Key) is [.. var text, ' ', '0'] ? Lineage.Parse(text)?.Ancestors[0] : null;

    /// <summary>
    /// Returns metadata with the mark of a hold that replaces the labels of a pin. It spells the expiry 0 with several digits. Release 2.4
    /// takes that for the mark of a request without an owner, whose hold names the pin, so its Raft members apply the hold as we do. They
    /// skip a hold whose name and metadata are the pin's, even if the author differs, so the mark always differs from the present one.
    /// </summary>
    public static Metadata MarkRelabeled(IEnumerable<KeyValuePair<string, string>> metadata, Pin present)
    {
        ArgumentNullException.ThrowIfNull(present);
        var expiry = present.Options.Metadata?.GetValueOrDefault(Key) is [.., ' ', '0', '0'] ? "000" : "00";
        return Metadata.From([.. metadata, KeyValuePair.Create(Key, $"{present.Cid} {expiry}")]);
    }

    /// <summary>Whether metadata is a result of <see cref="MarkRelabeled"/>.</summary>
    public static bool IsRelabeled(IReadOnlyDictionary<string, string> metadata) =>
        metadata.GetValueOrDefault(Key) is [.., ' ', '0', '0'] or [.., ' ', '0', '0', '0'];

    /// <summary>Whether metadata comes from <see cref="MarkMetered"/>, <see cref="MarkRelabeled"/> or <see cref="RecordBase"/>.</summary>
    public static bool IsMetered(IReadOnlyDictionary<string, string> metadata) =>
        metadata.GetValueOrDefault(Key) is [.., ' ', '0'] || IsRelabeled(metadata);

    /// <summary>
    /// Returns what remains of a marked pin without requests: the pin as it was before them if it has not expired, otherwise null.
    /// </summary>
    public static Pin? Release(Pin pin, GoTime now)
    {
        if (!TryRead(pin, out var expiry) || expiry <= now.UnixSeconds)
            return null;
        var rest = pin.Options.Metadata!.Where(static entry => entry.Key != Key).ToArray();
        return pin with
        {
            Options = pin.Options with { ExpireAt = GoTime.FromUnix(expiry), Metadata = rest.Length == 0 ? null : Metadata.From(rest) },
        };
    }

    /// <summary>Returns the pin without the key of the mark, whichever CID that names.</summary>
    public static Pin Unmark(Pin pin)
    {
        ArgumentNullException.ThrowIfNull(pin);
        if (pin.Options.Metadata?.ContainsKey(Key) != true)
            return pin;
        var rest = pin.Options.Metadata.Where(static entry => entry.Key != Key).ToArray();
        return pin with { Options = pin.Options with { Metadata = rest.Length == 0 ? null : Metadata.From(rest) } };
    }

    private static bool TryRead(Pin pin, out long expiry)
    {
        expiry = 0;
        if (pin.Type is not (PinType.Data or PinType.Shard) || pin.Options.Metadata is not { } metadata || !metadata.TryGetValue(Key, out var value))
            return false;
        var space = value.IndexOf(' ', StringComparison.Ordinal);
        var text = space < 0 ? value : value[..space];
        return (space < 0 || long.TryParse(value.AsSpan(space + 1), NumberStyles.None, CultureInfo.InvariantCulture, out expiry))
            && Cid.TryParse(text, out var cid, out _) && cid == pin.Cid;
    }
}
