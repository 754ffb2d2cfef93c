using Ipld;
using Libp2p;

namespace Cluster.Model;

/// <summary>An object in the response of <c>POST /add</c>.</summary>
public sealed record AddedOutput
{
    public string Name { get; init; } = string.Empty;

    /// <summary>Undefined in progress reports.</summary>
    public Cid Cid { get; init; }

    /// <summary>Number of bytes read so far; omitted if 0.</summary>
    public ulong Bytes { get; init; }

    /// <summary>Cumulative size of the DAG; omitted if 0.</summary>
    public ulong Size { get; init; }

    /// <summary>Peers that receive the blocks; omitted if empty.</summary>
    public IReadOnlyList<PeerId>? Allocations { get; init; }
}
