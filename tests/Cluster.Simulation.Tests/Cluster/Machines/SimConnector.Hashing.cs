using Cluster.Connector.Blocks;
using Ipld;
using KuboRpc;

namespace Cluster.Simulation.Tests.Clusters;

// The product's table of blocks, which is on the disk of the peer.
internal sealed partial class SimConnector
{
    public BlockTable Table { get; } =
        new(Path.Combine(process.Machine.Folder, BlockTable.FolderName), process.Clock, new SimLogger(process));

    private BlockIndex Index => field ??= new(this, Table);

    Task<HashedBlock> IBlockHasher.HashBlockAsync(Cid cid, CancellationToken cancellationToken)
    {
        if (ReachRepo().Nodes.TryGetValue(cid, out var anchored))
            return Task.FromResult(new HashedBlock(LocalBlockState.Read, 0, [.. anchored.Select(block => AsRaw(block.Cid)).Distinct()]));
        if (FindStoredBlock(cid) is not { } stored)
            return Task.FromResult(new HashedBlock(LocalBlockState.Missing));
        var links = (FindOrNull(cid)?.Blocks ?? []).Where(block => block != stored).Select(block => block.Cid).Distinct();
        return Task.FromResult<HashedBlock>(
            ReachRepo().HasWhole(stored) ? new(LocalBlockState.Read, (int)stored.Size, [.. links]) : new(LocalBlockState.Corrupt));
    }
}
