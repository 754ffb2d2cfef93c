using Cluster.Consensus.Pinning;
using Cluster.Gateway.Adder;
using Cluster.Model;
using Grpc.Core;

namespace Cluster.Simulation.Tests.Clusters;

// The histories in which a write has to find a placement rule by itself. The rule forbids the first peer.
internal sealed partial class ScriptedScenario
{
    /// <summary>A piece and a delta name only their base, and have the default factor -1.</summary>
    private async Task AddOnRuledBaseAsync()
    {
        await AddWithRuleAsync();
        var (next, other) = (cluster.Contents[8], cluster.Contents[1]);
        var parameters = new AddParameters { Options = PinOptions.Default, Car = true, Base = Subject.Root.Cid, UploadKey = "key" };
        await new SimGateway(Peer, caller: null).AddAsync(parameters with { Delta = DeltaPart.Piece }, other, [other.Leaf]);
        await new SimGateway(Peer, caller: null).AddAsync(parameters with { Delta = DeltaPart.Root }, next, [next.Root]);
        await PassAsync(15);
        Assert.Single(cluster.Machines, machine => machine.Repo.Keeps(next));
        Assert.DoesNotContain([.. next.Blocks, other.Leaf], Peer.Machine.Repo.Has);
    }

    private async Task RestoreRuledOnAllPeersAsync()
    {
        await AddWithRuleAsync();
        var saved = Save();
        await Peer.Get<PinOperations>().UnpinAsync(Consensus.PinScope.All, Subject.Root.Cid, default);
        await PassAsync(15);

        var error = await Assert.ThrowsAsync<RpcException>(() => new SimGateway(Peer, null).RestoreAsync(saved, SimGateway.OnAllPeers));
        Assert.Contains("only zone=eu", error.Status.Detail);
        Assert.DoesNotContain(Subject.Blocks, Peer.Machine.Repo.Has);
    }

    private Task AddWithRuleAsync()
    {
        var options = Copies(1) with { Metadata = Model.Metadata.From([new(PlacementKeys.Only, "zone=eu")]) };
        return new SimGateway(Peer, caller: null).AddAsync(new() { Options = options }, Subject, Subject.Blocks);
    }
}
