using Cluster.Consensus.Peering;
using Cluster.Consensus.Replication;
using Cluster.Hosting.Workers;
using Cluster.Pinset.SystemRecords;
using Libp2p;

namespace Cluster.Consensus.Tests.Users;

public sealed class ClosureWatcherTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task A_peer_without_keys_is_closed_while_a_trusted_peer_of_its_cluster_is()
    {
        await using TestPeer founder = new(), empty = new();
        await using Libp2pHost first = CreateHost(), second = CreateHost();
        await founder.ForceAsync(AccessRecordCodec.CreateClosingPin());
        using ClosureWatcher announcing = new(first, founder.State.Access, _ => true, "ours"),
            distrusting = new(second, empty.State.Access, _ => false, "ours"),
            foreign = new(second, empty.State.Access, _ => true, "theirs"),
            joining = new(second, empty.State.Access, _ => true, "ours");
        using var workers = new WorkerHost(founder.Get<WorkerRunner>(), [announcing], Task.CompletedTask);
        await workers.StartAsync(default);
        await first.StartAsync(default);

        await second.DialAsync(first.Id, first.ListenAddresses, default);
        await Task.WhenAll(joining.WhenContacted, foreign.WhenContacted).WaitAsync(Limit);
        Assert.Equal((true, false, false), (joining.LacksKeys, distrusting.LacksKeys, foreign.LacksKeys));

        var changed = joining.WhenChanged;
        await announcing.WhenContacted.WaitAsync(Limit);
        await founder.Consensus.CommitAsync([StateOperation.Remove(AccessRecordCodec.CreateClosingPin().Cid)], default);
        await changed.WaitAsync(Limit);
        Assert.False(joining.LacksKeys);
        await workers.StopAsync(default);
    }

    [Fact]
    public async Task A_peer_that_was_closed_stays_so_until_its_pinset_has_closed_and_opened()
    {
        await using var peer = new TestPeer();
        await using var host = CreateHost();
        List<bool> recorded = [];
        using var watcher = new ClosureWatcher(host, peer.State.Access, _ => true, "ours") { WasClosed = true, Remember = recorded.Add };
        await watcher.StepAsync(default);
        Assert.True(watcher.LacksKeys);

        await peer.ForceAsync(AccessRecordCodec.CreateClosingPin());
        await watcher.StepAsync(default);
        await peer.Consensus.CommitAsync([StateOperation.Remove(AccessRecordCodec.CreateClosingPin().Cid)], default);
        await watcher.StepAsync(default);

        Assert.False(watcher.LacksKeys);
        Assert.Equal([true, false], recorded);
    }

    [Fact]
    public async Task An_invited_peer_is_closed_until_it_has_met_a_member_that_is_not_new_itself()
    {
        await using var peer = new TestPeer();
        await using Libp2pHost founder = CreateHost(), first = CreateHost(), second = CreateHost();
        var contacts = 0;
        using ClosureWatcher member = new(founder, peer.State.Access, _ => true, "ours"),
            invited = new(first, peer.State.Access, _ => true, "ours") { AwaitsCluster = true, OnFirstContact = () => contacts++ },
            other = new(second, peer.State.Access, _ => true, "ours") { AwaitsCluster = true };
        await Task.WhenAll(founder.StartAsync(default), first.StartAsync(default));

        await second.DialAsync(first.Id, first.ListenAddresses, default);
        await Task.WhenAll(invited.WhenContacted, other.WhenContacted).WaitAsync(Limit);
        await invited.StepAsync(default);
        Assert.Equal((true, true, 0), (invited.LacksKeys, other.LacksKeys, contacts));

        var otherChanged = other.WhenChanged;
        await first.DialAsync(founder.Id, founder.ListenAddresses, default);
        await invited.WaitAsync(default).WaitAsync(Limit);
        await invited.StepAsync(default);
        await otherChanged.WaitAsync(Limit);
        Assert.Equal((false, false, false, 1), (member.LacksKeys, invited.LacksKeys, other.LacksKeys, contacts));
    }

    private static Libp2pHost CreateHost() =>
        new(new HostOptions { Key = PrivateKey.GenerateEd25519(), Listen = [Multiaddr.Parse("/ip4/127.0.0.1/tcp/0")] });
}
