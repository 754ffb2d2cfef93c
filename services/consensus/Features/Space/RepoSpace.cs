namespace Cluster.Consensus.Space;

/// <summary>The space of an IPFS daemon at one moment.</summary>
/// <param name="Size">The bytes in its repository.</param>
/// <param name="Max">Its <c>Datastore.StorageMax</c>; 0 if it has no limit.</param>
/// <param name="Wanted">The bytes that a pin needs which was rejected for lack of space.</param>
/// <param name="Unpins">A number that changes whenever a pin is removed from the IPFS daemon.</param>
public readonly record struct RepoSpace(long Size, long Max, long Wanted = 0, long Unpins = 0)
{
    /// <summary>The bytes that still fit.</summary>
    public long Room => Math.Max(0, Max - Size);

    /// <summary>Whether less than a tenth is free, which is also Kubo's own threshold, or a waiting pin does not fit.</summary>
    public bool IsShort => Max > 0 && Room < Math.Max(Max / 10, Wanted);

    /// <summary>
    /// The bytes to free when space is short. The aim is a fifth, so that the next add does not cause the next collection.
    /// </summary>
    public long Excess => IsShort ? Size - (Max - Math.Max(Max / 5, Wanted)) : 0;

    /// <summary>The least change of the size that is worth a collection.</summary>
    public long MinGain => Math.Max(1, Max / 100);
}
