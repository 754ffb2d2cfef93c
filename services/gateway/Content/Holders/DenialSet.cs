using Cluster.Contracts;
using Cluster.Contracts.V1;
using Ipld;

namespace Cluster.Gateway.Content.Holders;

/// <summary>A copy of the cluster's denials, so that a request is checked without a call. Immutable.</summary>
internal sealed class DenialSet(ListDeniedResponse list)
{
    private readonly HashSet<Multihash> _denied = [.. list.Cids.Select(static cid => cid.ToCid().Multihash)];

    public ulong Revision { get; } = list.Revision;

    public bool Contains(Cid cid) => _denied.Count > 0 && _denied.Contains(cid.Multihash);
}
