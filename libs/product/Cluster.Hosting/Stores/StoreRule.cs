namespace Cluster.Hosting.Stores;

/// <summary>The state of the directory in which a store is expected.</summary>
/// <param name="HasData">Whether the directory exists and is not empty.</param>
/// <param name="Id">The ID in its mark; null if it has none.</param>
public readonly record struct StoreSighting(bool HasData, string? Id);

public enum StoreVerdict
{
    /// <summary>No particular store is expected, so the peer may create one or adopt the one that is there.</summary>
    New,

    /// <summary>It is the recorded store, or a copy of it.</summary>
    Same,

    /// <summary>The directory is missing or empty. The peer must not run.</summary>
    Missing,

    /// <summary>The directory has other data. The peer must not run.</summary>
    Other,
}

/// <summary>Decides whether a peer may use a directory. An empty one means a first start only if none is recorded. Does no I/O.</summary>
public static class StoreRule
{
    public static StoreVerdict Judge(StoreEntry? recorded, StoreSighting found) =>
        recorded is null or { IsReplaced: true } ? StoreVerdict.New
        : found.Id == recorded.Id ? StoreVerdict.Same
        : found.HasData ? StoreVerdict.Other
        : StoreVerdict.Missing;
}
