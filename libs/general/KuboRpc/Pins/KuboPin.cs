using Ipld;

namespace KuboRpc;

/// <summary>Pin status of a CID in the IPFS daemon.</summary>
public enum KuboPinStatus
{
    /// <summary>Not pinned (with the requested type).</summary>
    Unpinned,

    /// <summary>With everything below it.</summary>
    Recursive,

    /// <summary>The one block.</summary>
    Direct,

    /// <summary>As a part of what is pinned recursively.</summary>
    Indirect,

    /// <summary>Pinned with a type that is unknown here.</summary>
    Unknown,
}

/// <summary>A pin of the IPFS daemon.</summary>
public readonly record struct KuboPin(Cid Cid, KuboPinStatus Kind);

/// <summary>A pin request.</summary>
public sealed record KuboPinRequest
{
    /// <summary>The content.</summary>
    public required Cid Cid { get; init; }

    /// <summary>-1 everything, 0 the one block, above 0 so many levels.</summary>
    public int MaxDepth { get; init; } = -1;

    /// <summary>Multiaddresses where the content is; the first ten are connected to.</summary>
    public IReadOnlyList<string> Origins { get; init; } = [];

    /// <summary>A CID pinned before that shares much with this one, or null.</summary>
    public Cid? UpdateFrom { get; init; }

    /// <summary>Whether the pin was allocated by free space, in contrast to one on all peers.</summary>
    public bool IsAllocated { get; init; }

    /// <summary>Whether its size counts against a quota, so that the size which the root states must not be reported.</summary>
    public bool IsMetered { get; init; }

    /// <summary>Whether to throw <see cref="NotBatchedException"/> instead of fetching or sending a <c>pin/add</c> of its own.</summary>
    public bool IsBatchOnly { get; init; }

    /// <summary>Name of the pin in the IPFS daemon; empty for none.</summary>
    public string Name { get; init; } = "";
}

/// <summary>Progress of a pin.</summary>
/// <param name="Nodes">Number of fetched nodes.</param>
/// <param name="Bytes">Number of fetched bytes; 0 if not reported.</param>
/// <param name="IsBatched">Whether the content was stored already and has been pinned in a batch.</param>
/// <param name="IsTakenOver">Whether an import had just made the pin, so that it has cost no request.</param>
public readonly record struct KuboPinProgress(long Nodes, long Bytes, bool IsBatched = false, bool IsTakenOver = false)
{
    /// <summary>The help that the caller has given to this fetch.</summary>
    public KuboFetchHelp Help { get; init; }

    /// <summary>Whether the fetch has its root. Some versions of Kubo count a node before they have it.</summary>
    public bool HasBlocks => Nodes > 1 || (Nodes > 0 && Bytes > 0);
}

/// <summary>The ways in which a caller can help a fetch that has stalled.</summary>
public enum KuboFetchHelp
{
    /// <summary>The IPFS daemon fetches by itself.</summary>
    None,

    /// <summary>The IPFS daemon was reconnected to a node that has the content.</summary>
    Reconnected,

    /// <summary>The caller has stored missing blocks.</summary>
    BlocksSupplied,
}

/// <summary>Way in which a CID was pinned.</summary>
public enum KuboPinOutcome
{
    /// <summary>Nothing: it was pinned so.</summary>
    AlreadyPinned,

    /// <summary><c>pin/update</c>.</summary>
    Updated,

    /// <summary><c>pin/add</c>.</summary>
    Added,
}
