using Ipld;

namespace Cluster.Model.PinningService;

/// <summary>
/// Says what a <see cref="PinMark"/> means for its pin. Pins that exist only because of requests are removed with the last one. When an
/// administrator or a v1.1.6 peer replaces the pin, the mark is lost.
/// </summary>
public static class RequestedContent
{
    /// <summary>Metadata key of the mark, which only <see cref="MarkCodec"/> reads and writes. REST responses omit it.</summary>
    public const string Key = "pinning-service";

    /// <summary>Whether the pin changes when its last request is removed.</summary>
    public static bool IsMarked(Pin pin) => FindExpiry(pin) is not null;

    /// <summary>Whether the pin exists only because of requests, and is removed with the last one.</summary>
    public static bool IsOwned(Pin pin) => FindExpiry(pin) == 0;

    /// <summary>
    /// Returns the pin with the mark. An expiry would end the requests too early, so the mark stores it until the last request is removed.
    /// </summary>
    public static Pin Mark(Pin pin)
    {
        ArgumentNullException.ThrowIfNull(pin);
        var expiry = pin.Options.HasExpiry ? pin.Options.ExpireAt.UnixSeconds : 0;
        PinMark mark = expiry == 0 ? new PinMark.Requested(pin.Cid) : new PinMark.Postponed(pin.Cid, expiry);
        return pin with { Options = pin.Options with { ExpireAt = GoTime.Zero, Metadata = MarkCodec.Write(pin.Options.Metadata, mark) } };
    }

    /// <summary>Returns metadata with the mark of a content whose fetch counts against a quota.</summary>
    public static Metadata MarkMetered(Metadata? metadata, Cid cid) => MarkCodec.Write(metadata, new PinMark.Metered(cid));

    /// <summary>Returns metadata that names the base of an administrator's upload.</summary>
    public static Metadata RecordBase(Metadata? metadata, Ancestor uploadBase) =>
        MarkCodec.Write(metadata, new PinMark.UnprovenBase(uploadBase));

    /// <summary>Returns the base that <see cref="RecordBase"/> has recorded; null if there is none.</summary>
    public static Ancestor? FindBase(Metadata? metadata) => (MarkCodec.Read(metadata) as PinMark.UnprovenBase)?.Base;

    /// <summary>Returns metadata with the mark of a write that replaces the labels of a pin. It differs from the present mark.</summary>
    public static Metadata MarkRelabeled(IEnumerable<KeyValuePair<string, string>> metadata, Pin present)
    {
        ArgumentNullException.ThrowIfNull(present);
        var alternates = MarkCodec.Read(present.Options.Metadata) is PinMark.Relabeled { Alternates: false };
        return MarkCodec.Write(metadata, new PinMark.Relabeled(present.Cid, alternates));
    }

    /// <summary>Whether metadata is a result of <see cref="MarkRelabeled"/>.</summary>
    public static bool IsRelabeled(IReadOnlyDictionary<string, string> metadata) => MarkCodec.Read(metadata) is PinMark.Relabeled;

    /// <summary>Whether the holders must read every block of a pin with this metadata.</summary>
    public static bool IsMetered(IReadOnlyDictionary<string, string> metadata) => MarkCodec.Read(metadata) switch
    {
        PinMark.Metered or PinMark.Relabeled or PinMark.UnprovenBase => true,
        PinMark.Requested or PinMark.Postponed or null => false,
    };

    /// <summary>
    /// Returns what remains of a marked pin without requests: the pin as it was before them if it has not expired, otherwise null.
    /// </summary>
    public static Pin? Release(Pin pin, GoTime now)
    {
        if (FindExpiry(pin) is not { } expiry || expiry <= now.UnixSeconds)
            return null;
        var plain = Unmark(pin);
        return plain with { Options = plain.Options with { ExpireAt = GoTime.FromUnix(expiry) } };
    }

    /// <summary>Returns the pin without the key of the mark, whichever CID that names.</summary>
    public static Pin Unmark(Pin pin)
    {
        ArgumentNullException.ThrowIfNull(pin);
        if (!MarkCodec.IsIn(pin.Options.Metadata))
            return pin;
        var rest = MarkCodec.Omit(pin.Options.Metadata).ToArray();
        return pin with { Options = pin.Options with { Metadata = rest.Length == 0 ? null : Metadata.From(rest) } };
    }

    /// <summary>Returns the postponed expiry, or 0 for a pin of requests alone; null if the pin has no mark for its own CID.</summary>
    private static long? FindExpiry(Pin pin)
    {
        if (pin.Type is not (PinType.Data or PinType.Shard))
            return null;
        var (content, expiry) = MarkCodec.Read(pin.Options.Metadata) switch
        {
            PinMark.Requested mark => (mark.Content, 0L),
            PinMark.Postponed mark => (mark.Content, mark.ExpirySeconds),
            PinMark.Metered mark => (mark.Content, 0L),
            PinMark.Relabeled mark => (mark.Content, 0L),
            PinMark.UnprovenBase or null => (default(Cid), 0L),
        };
        return content.IsDefined && content == pin.Cid ? expiry : null;
    }
}
