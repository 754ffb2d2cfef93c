namespace Cluster.Hosting.Stores;

/// <summary>The counters of a repository. One that was never written is 0, and a damaged one is null.</summary>
/// <param name="Blocks">The counter beside the blocks.</param>
/// <param name="Pins">The counter beside Kubo's list of pins.</param>
public readonly record struct StoreCounts(long? Blocks, long? Pins);

/// <summary>The counters by which a peer notices that a part of its own Kubo's repository, or its records, are from a snapshot.</summary>
public interface IStoreCounters
{
    /// <summary>Returns null while a datastore is missing or is another one.</summary>
    /// <exception cref="IOException">A counter cannot be read.</exception>
    StoreCounts? Read();

    /// <summary>Writes all counters durably. That of the blocks comes last, so no crash leaves it ahead of the list of pins.</summary>
    /// <exception cref="IOException">A counter cannot be written.</exception>
    void Write(long count);
}
