using Cluster.Contracts.V1;
using Cluster.Hosting.Stores;

namespace Cluster.Tracker.Space;

/// <summary>The ways in which a repository and the records are from different times.</summary>
[Flags]
public enum StoreMismatch
{
    None = 0,

    /// <summary>The blocks have changed since the records, so they may include the only copies of unknown pins.</summary>
    NewerBlocks = 1,

    /// <summary>The records have changed since the blocks, so they may count copies that are not there.</summary>
    OlderBlocks = 2,

    /// <summary>The blocks have changed since Kubo's list of pins, which may name content that has been collected.</summary>
    OlderPins = 4,

    /// <summary>Kubo's list of pins has changed since the records and the blocks, and may name content that they have never had.</summary>
    NewerPins = 8,
}

/// <summary>Compares the counters of a repository with those of the records. A damaged counter may have had any value. No I/O.</summary>
public static class CounterRule
{
    /// <remarks>The records store a number before the repository gets it, so a crash leaves it between their two numbers.</remarks>
    public static StoreMismatch Judge(StoreCounts found, SpaceRecord record)
    {
        var mismatch = StoreMismatch.None;
        if (!(found.Blocks <= record.BegunCount))
            mismatch |= StoreMismatch.NewerBlocks;
        if (!(found.Blocks >= record.WrittenCount))
            mismatch |= StoreMismatch.OlderBlocks;
        if (!(found.Pins >= found.Blocks))
            mismatch |= StoreMismatch.OlderPins;
        if (found.Pins > record.BegunCount && found.Pins > found.Blocks)
            mismatch |= StoreMismatch.NewerPins;
        return mismatch;
    }

    /// <summary>Stores what a mismatch entails, and accepts the counters that were found.</summary>
    public static void Accept(StoreCounts found, StoreMismatch mismatch, SpaceRecord record)
    {
        if (mismatch.HasFlag(StoreMismatch.NewerBlocks))
            record.Origin?.IsOutdated = true;
        if (mismatch != StoreMismatch.NewerBlocks)
            record.StalePinLists++;
        record.BegunCount = Math.Max(record.BegunCount, Math.Max(found.Blocks ?? 0, found.Pins ?? 0));
        record.WrittenCount = found.Blocks ?? 0;
    }
}
