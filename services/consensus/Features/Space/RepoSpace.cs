using Ipld;

namespace Cluster.Consensus.Space;

/// <summary>A pin that was rejected for lack of room, with the bytes that it lacks.</summary>
public readonly record struct WaitingPin(Cid Cid, long Bytes);

/// <summary>The space of an IPFS daemon at one moment.</summary>
/// <param name="Size">The bytes in its repository.</param>
/// <param name="Max">The size that <c>Datastore.StorageMax</c> and its disk allow; 0 if it has no limit.</param>
/// <param name="Unpins">A number that changes whenever a pin is removed from the IPFS daemon.</param>
public sealed record RepoSpace(long Size, long Max, long Unpins = 0)
{
    /// <summary>The pins that wait for room, the smallest first.</summary>
    public IReadOnlyList<WaitingPin> WaitingPins { get; init; } = [];

    /// <summary>Whether an upload has filled the repository, and pauses until there is room again.</summary>
    public bool HasWaitingUploads { get; init; }

    /// <summary>Whether a fetch is running that may not fit, so that its blocks may become garbage.</summary>
    public bool HasDoubtfulFetch { get; init; }

    /// <summary>Whether deleted blocks keep their space until the datastore compacts its files.</summary>
    public bool NeedsCompaction { get; init; }

    /// <summary>Whether the IPFS daemon cannot write, so that it has no room however much is freed.</summary>
    public bool CannotStore { get; init; }

    /// <summary>The bytes that still fit.</summary>
    public long Room => Math.Max(0, Max - Size);

    /// <summary>The room below which space is short. A tenth is also Kubo's own threshold.</summary>
    public long MinReserve => Max / 10;

    /// <summary>Whether less than the reserve is free, or the waiting pins do not all fit.</summary>
    public bool IsShort => Max > 0 && Room < Math.Max(MinReserve, WaitingPins.Sum(static pin => pin.Bytes));

    /// <summary>The least change of the size that is worth a collection.</summary>
    public long MinGain => Math.Max(1, Max / 100);

    /// <summary>Returns the waiting pins that fit together into some room, the smallest first.</summary>
    public List<WaitingPin> GetPinsThatFit(long room)
    {
        var fitting = new List<WaitingPin>();
        foreach (var pin in WaitingPins)
        {
            room -= pin.Bytes;
            if (room >= 0)
                fitting.Add(pin);
        }

        return fitting;
    }
}
