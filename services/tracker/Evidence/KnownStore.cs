namespace Cluster.Tracker.Evidence;

/// <summary>The store of blocks that the index describes.</summary>
/// <param name="Id">The peer ID of the IPFS daemon and the marks of its datastores; empty if no IPFS daemon has been seen yet.</param>
/// <param name="FirstLife">The life in which this store took the place of another one; 0 for the first store.</param>
/// <param name="LastLife">The highest number of a life that the index mentions.</param>
/// <param name="IsUnchecked">Whether the index still has copies that it knows only from the store before.</param>
public sealed record KnownStore(string Id = "", long FirstLife = 0, long LastLife = 0, bool IsUnchecked = false);
