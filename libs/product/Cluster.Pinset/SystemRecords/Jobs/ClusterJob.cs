using System.Globalization;
using System.Security.Cryptography;
using Cluster.Model;
using Ipld;
using Libp2p;

namespace Cluster.Pinset.SystemRecords;

/// <summary>Types of jobs. The numbers are replicated.</summary>
public enum ClusterJobType : byte
{
    /// <summary>All copies are to leave a peer.</summary>
    Drain = 1,

    /// <summary>A peer may be away without being replaced.</summary>
    Maintenance = 2,

    /// <summary>The copies are to be spread evenly.</summary>
    Rebalance = 3,

    /// <summary>Faulty copies are to be replaced once, without delay.</summary>
    Repair = 4,
}

/// <summary>A job that an operator has started. It is replicated, and there is at most one for each type and peer.</summary>
/// <param name="Type">The type.</param>
/// <param name="Peer">The peer that it concerns; undefined for the whole cluster.</param>
public sealed record ClusterJob(ClusterJobType Type, PeerId Peer = default)
{
    private const int PeerHashBytes = 16;

    /// <summary>Start of every job's CID: version 1, raw, an identity hash of 29 bytes. The type and a hash of the peer follow.</summary>
    internal static readonly byte[] CidPrefix = [1, 0x55, 0, 29, .. "cluster-mark"u8];

    /// <summary>Time at which it was started, to a millisecond. It tells a repeated job from the one before.</summary>
    public DateTimeOffset Since { get; init; } = DateTimeOffset.UnixEpoch;

    /// <summary>Time of expiry, to a millisecond; null for none.</summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>The CID of the meta-pin.</summary>
    public Cid Cid => Cid.FromBytes([.. CidPrefix, (byte)Type, .. SHA256.HashData(Peer.Bytes).AsSpan(0, PeerHashBytes)]);

    /// <summary>Returns whether a CID is reserved for jobs.</summary>
    public static bool IsReserved(Cid cid) => cid.Bytes.StartsWith(CidPrefix);

    /// <summary>Reads a job; null if the pin is no valid one. Types of later versions are valid.</summary>
    public static ClusterJob? FromPin(Pin pin)
    {
        if (pin.Type != PinType.Meta || !IsReserved(pin.Cid) || pin.Options.Metadata is not { } metadata)
            return null;
        PeerId peer = default;
        if (metadata.TryGetValue("peer", out var text) && !PeerId.TryParse(text, out peer, out _))
            return null;
        if (!TryReadTime(metadata, "since", out var since) || since is null || !TryReadTime(metadata, "until", out var until))
            return null;
        var job = new ClusterJob((ClusterJobType)pin.Cid.Bytes[CidPrefix.Length], peer) { Since = since.Value, Until = until };
        return job.Cid == pin.Cid ? job : null;
    }

    /// <summary>Returns whether the job has not expired.</summary>
    public bool IsActive(DateTimeOffset now) => Until is null || now < Until;

    /// <summary>Returns the meta-pin. It does not use <c>expire_at</c>, which v1.1.6 would try in vain to carry out.</summary>
    public Pin ToPin()
    {
        var metadata = new Dictionary<string, string> { ["since"] = Format(Since) };
        if (Peer.IsDefined)
            metadata["peer"] = Peer.ToString();
        if (Until is { } until)
            metadata["until"] = Format(until);
        return new Pin
        {
            Cid = Cid,
            Type = PinType.Meta,
            Allocations = [],
            MaxDepth = PinDepth.Recursive,
            Timestamp = GoTime.FromUnix(Since.ToUnixTimeSeconds()),
            Options = new PinOptions
            {
                Replication = ReplicationFactors.AllPeers,
                Name = Type.ToString().ToLowerInvariant(),
                Metadata = Metadata.From(metadata),
            },
        };
    }

    private static string Format(DateTimeOffset time) => time.ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture);

    private static bool TryReadTime(Metadata metadata, string key, out DateTimeOffset? time)
    {
        time = null;
        if (!metadata.TryGetValue(key, out var text))
            return true;
        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var milliseconds)
            && milliseconds <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())
        {
            time = DateTimeOffset.FromUnixTimeMilliseconds(milliseconds);
        }

        return time is not null;
    }
}
