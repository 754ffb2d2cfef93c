using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Tracker.Share;
using Grpc.Core;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Measures content for a volunteer. A simulated disk has no overhead, so the stated size is what the content takes.</summary>
internal sealed class SimShareSizes(PeerProcess process) : ShareSizeService.ShareSizeServiceBase
{
    public override async Task<EstimateDiskSizeResponse> EstimateDiskSize(EstimateDiskSizeRequest request, ServerCallContext context)
    {
        var (machine, bytes) = (process.Machine, (await process.Connector.GetStatedSize(new() { Cid = request.Cid }, context)).Bytes);
        if (machine.Cluster.BrokenFeature == BrokenFeature.MakesRoomInVain)
            bytes = Math.Min(bytes, (ulong)ShareRule.GetCapacity(machine.Budget));
        var leaves = machine.Cluster.FindContent(request.Cid).Blocks.Skip(1);
        return new() { Bytes = bytes, Links = { leaves.Select(leaf => DeltaFormat.GetFingerprint(leaf.Cid)) } };
    }
}
