using Cluster.Contracts;
using Cluster.Contracts.V1;
using Grpc.Core;
using KuboRpc;
using Libp2p;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// Gives the links and disks their rates in a run with <see cref="RunFeature.OnlySlowness"/>, and checks that slowness alone fails no
/// request and makes no peer count as down. In other runs bytes take no time, which keeps them cheap.
/// </summary>
internal sealed class Slowness(SimCluster cluster)
{
    private const string Check = "check of slowness: with no other fault,";

    private static readonly TimeSpan FormerTimeout = TimeSpan.FromSeconds(15);

    private readonly Dictionary<Machine, SimRate> _links = [];
    private readonly Dictionary<Machine, SimRate> _disks = [];

    /// <summary>Whether bytes take time. Like any fault, that ends before the cluster has to come to rest.</summary>
    public bool IsActive => _links.Count > 0 && !cluster.IsRecovering;

    /// <summary>Gives one machine a slow link, one a slow disk, and the others any rates.</summary>
    public void Begin()
    {
        var remote = cluster.Choices.Pick(cluster.Machines);
        var old = cluster.Choices.Pick(cluster.Machines);
        foreach (var machine in cluster.Machines)
        {
            _links[machine] = new(cluster.Scheduler, machine == remote ? 375_000 : cluster.Choices.Pick([2_500_000, 125_000_000]));
            _disks[machine] = new(cluster.Scheduler, machine == old ? 600_000 : cluster.Choices.Pick([10_000_000, 500_000_000]));
            cluster.Note("machines with rates", $"{machine} gets a link of {_links[machine]} and a disk of {_disks[machine]}");
        }
    }

    /// <summary>Carries blocks of an upload over the links of its sender and its receiver.</summary>
    public async Task SendAsync(PeerProcess sender, PeerId receiver, IReadOnlyList<Block> blocks, CancellationToken cancellationToken)
    {
        if (!IsActive)
            return;

        // The root of a new piece is not known yet, and small.
        var known = cluster.AllContents.SelectMany(content => content.Blocks).ToList();
        var bytes = blocks.Sum(block => known.Find(each => each.Bytes == block.Data)?.Size ?? block.Data.Length);
        Machine[] ends = [sender.Machine, cluster.Machines.Single(machine => machine.Id == receiver)];
        var sending = Task.WhenAll(ends.Select(end => _links[end].CarryAsync(bytes, sender.Clock, null, cancellationToken)));
        if (cluster.BrokenFeature == BrokenFeature.TakesSlowForDead
            && await Task.WhenAny(sending, Task.Delay(FormerTimeout, sender.Clock, cancellationToken)) != sending)
        {
            throw new Consensus.ClusterException(Consensus.ClusterErrorKind.Unavailable, "no progress for 15 s");
        }

        await sending;
    }

    /// <summary>Carries a block that a pin fetches over the link of its machine and to its disk.</summary>
    public async Task FetchAsync(
        PeerProcess process, SimBlock block, IProgress<KuboPinProgress>? progress, CancellationToken cancellationToken)
    {
        var nodes = 1;
        await Task.WhenAll(
            _links[process.Machine].CarryAsync(block.Size, process.Clock, () => progress?.Report(new(++nodes, 0)), cancellationToken),
            UseDiskAsync(process, block.Size, cancellationToken));
    }

    /// <summary>Reads or writes some bytes.</summary>
    public Task UseDiskAsync(PeerProcess process, long bytes, CancellationToken cancellationToken) =>
        IsActive ? _disks[process.Machine].CarryAsync(bytes, process.Clock, null, cancellationToken) : Task.CompletedTask;

    /// <summary>Checks a call that has failed.</summary>
    public void OnFailure(string call, RpcException error, Content? subject)
    {
        // The client has given up itself, its user is only a moment old, or its base is not pinned or no longer.
        var isExcused = error.StatusCode == StatusCode.Cancelled
            || error.GetCause() is ErrorCause.Forbidden or ErrorCause.NotPinned or ErrorCause.BlocksMissing or ErrorCause.FullUploadNeeded;
        if (IsActive && !cluster.Excuses.Apply(Excuse.CallFailedAnyway, call, isExcused))
            cluster.Fail($"{Check} {call} fails: {error.Status.Detail}", subject);
    }

    /// <summary>Checks that each peer counts all others as up.</summary>
    public void CheckPeers()
    {
        foreach (var process in IsActive ? cluster.Machines.Select(machine => machine.Process!) : [])
        {
            if (cluster.Machines.Find(other => !process.Metrics.IsServing(other.Id)) is { } down)
                cluster.Fail($"{Check} {process.Machine} counts {down} as down");
        }
    }
}
