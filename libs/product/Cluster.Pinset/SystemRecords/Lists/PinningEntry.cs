using Cluster.Model;
using Cluster.Model.PinningService;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>An item of the Pinning Service API: a request, or a pin that was created in another way.</summary>
public sealed class PinningEntry
{
    private readonly long _microseconds;

    /// <summary>A request.</summary>
    public PinningEntry(PinningRequest request)
    {
        Request = request;
        _microseconds = request.Id.Microseconds;
    }

    /// <summary>A pin without a request.</summary>
    public PinningEntry(Pin pin)
    {
        Pin = pin;
        _microseconds = MicrosecondsOf(pin.Timestamp.UnixSeconds, pin.Cid.Bytes);
    }

    /// <summary>The request; null for a pin without one.</summary>
    public PinningRequest? Request { get; }

    /// <summary>The pin; null for a request.</summary>
    public Pin? Pin { get; }

    /// <summary>The content.</summary>
    public Cid Cid => Request?.Cid ?? Pin!.Cid;

    /// <summary>The id in the API: of a pin without a request its CID, as in v1.1.6.</summary>
    public string Id => Request?.Id.ToString() ?? Pin!.Cid.ToString();

    /// <summary>The name.</summary>
    public string Name => Request?.Name ?? Pin!.Options.Name;

    /// <summary>The metadata, without our own mark.</summary>
    public Metadata Meta => Request?.Meta ?? Metadata.From(MarkCodec.Omit(Pin!.Options.Metadata));

    /// <summary>Time of creation, in microseconds since 1970.</summary>
    public long Microseconds => _microseconds;

    /// <summary>Time of creation.</summary>
    public GoTime Created => GoTime.FromUnix(Math.DivRem(_microseconds, 1_000_000, out var rest), rest * 1000);

    /// <summary>
    /// The time of a pin without a request. The pinset keeps whole seconds, and clients page by time: the CID decides about the rest,
    /// so that pins of one second have different times, the same on every peer.
    /// </summary>
    public static long MicrosecondsOf(long seconds, ReadOnlySpan<byte> cid)
    {
        var hash = 2166136261u;
        foreach (var octet in cid)
            hash = (hash ^ octet) * 16777619;
        return (seconds * 1_000_000) + (hash % 1_000_000);
    }
}
