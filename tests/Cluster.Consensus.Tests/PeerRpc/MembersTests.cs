using Cluster.Contracts;
using Google.Protobuf;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.PeerRpc;

/// <summary>Tests of requests to all members: ids, connection graph, garbage collection.</summary>
public sealed class MembersTests : IAsyncLifetime
{
    private readonly List<string> _daemons = [.. Enumerable.Range(0, 3).Select(_ => PrivateKey.GenerateEd25519().PeerId.ToString())];

    private TestCluster _cluster = new([]);

    public async ValueTask InitializeAsync()
    {
        _cluster = new TestCluster(await RpcTestPeer.ClusterAsync(3));
        for (var i = 0; i < 3; i++)
        {
            _cluster[i].Core.Daemon.Id = _daemons[i];
            _cluster[i].Core.Daemon.Swarm = [.. _daemons.Where(d => d != _daemons[i])];
            _cluster[i].Core.Daemon.Garbage.Clear();
            _cluster[i].Core.Daemon.Garbage.Add(new V1.RepoGcKey { Key = ByteString.CopyFrom(TestPeer.Cid(i).Bytes) });
        }
    }

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task All_members_are_listed_and_those_that_cannot_be_reached_with_their_error()
    {
        var dead = Die();
        var members = await _cluster[0].Core.Membership.DescribeAllAsync(CancellationToken.None).ToListAsync();
        Assert.Equal(["", "peer0", "peer1", "peer2"], members.Select(m => m.PeerName).Order(StringComparer.Ordinal));
        var failed = Assert.Single(members, m => m.Error.Length > 0);
        Assert.Equal(dead.ToBytes(), failed.Id.ToByteArray());
        Assert.Equal(
            $"failed to dial: failed to dial {dead}: all dials failed\n  * [/ip4/127.0.0.1/tcp/9] dial tcp4 127.0.0.1:9: connect: connection refused", failed.Error);
    }

    [Fact]
    public async Task A_connector_lost_during_garbage_collection_is_reported_with_the_other_results()
    {
        _cluster[0].Core.Daemon.GarbageFailure = new OperationCanceledException("the connector is shutting down");
        var collected = await _cluster[0].Core.Membership.CollectGarbageAsync(local: false, CancellationToken.None);
        Assert.Equal(
            _cluster.Select(p => (p.Id, p == _cluster[0] ? "the connector is shutting down" : "")).OrderBy(p => p.Id),
            collected.Peers.Select(p => (PeerId.FromBytes(p.Peer.Span), p.Error)).OrderBy(p => p.Item1));
        Assert.Equal(2, collected.Peers.Sum(p => p.Keys.Count));
    }

    [Fact]
    public async Task Garbage_is_collected_on_one_member_after_the_other()
    {
        var (now, most, count) = (0, 0, 0);
        foreach (var peer in _cluster)
        {
            peer.Core.Daemon.DuringGarbage = async () =>
            {
                most = Math.Max(most, Interlocked.Increment(ref now));
                Interlocked.Increment(ref count);
                await peer.RoundTripsAsync(_cluster[peer == _cluster[1] ? 2 : 1]);
                Interlocked.Decrement(ref now);
            };
        }

        await _cluster[0].Core.Membership.CollectGarbageAsync(local: false, CancellationToken.None);
        Assert.Equal((1, 3), (most, count));
    }

    [Fact]
    public async Task Requests_are_cancelled_when_the_caller_stops_reading()
    {
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var givenUp = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _cluster[1].Core.Daemon.BeforeId = async token =>
        {
            using var ending = token.Register(givenUp.SetResult);
            asked.SetResult();
            await givenUp.Task;
            token.ThrowIfCancellationRequested();
        };
        await foreach (var member in _cluster[0].Core.Membership.DescribeAllAsync(CancellationToken.None))
        {
            await asked.Task.WaitAsync(TimeSpan.FromSeconds(60));
            break;
        }

        // Sooner than a call ends by itself.
        await givenUp.Task.WaitAsync(RpcTestPeer.Patient.Call / 5);
        await _cluster.IdleAsync();
    }

    [Fact]
    public async Task The_graph_shows_members_daemons_and_trust()
    {
        var graph = await _cluster[0].Core.Membership.ConnectGraphAsync(CancellationToken.None);
        Assert.Equal(_cluster[0].Id.ToBytes(), graph.ClusterId.ToByteArray());
        Assert.Equal(_cluster.Select(p => p.Id.ToString()).Order(), graph.ClusterLinks.Keys.Order());
        for (var i = 0; i < 3; i++)
        {
            var id = _cluster[i].Id.ToString();
            Assert.Equal(_cluster.Where(p => p != _cluster[i]).Select(p => p.Id.ToString()).Order(StringComparer.Ordinal), graph.ClusterLinks[id].To);
            Assert.Equal($"peer{i}", graph.IdToPeerName[id]);
            Assert.Equal(_daemons[i], graph.ClusterToIpfs[id]);
            Assert.Equal(_daemons.Where(d => d != _daemons[i]), graph.IpfsLinks[_daemons[i]].To);
            Assert.True(graph.ClusterTrustLinks[id]);
        }
    }

    [Fact]
    public async Task The_graph_has_no_links_for_unreachable_members_and_IPFS_daemons()
    {
        var dead = Die();
        _cluster[1].Core.Daemon.Error = "away";
        _cluster[0].Consensus.Trusted.Remove(_cluster[2].Id);
        var graph = await _cluster[0].Core.Membership.ConnectGraphAsync(CancellationToken.None);
        Assert.Equal(4, graph.ClusterLinks.Count);
        Assert.Empty(graph.ClusterLinks[dead.ToString()].To);
        Assert.False(graph.ClusterTrustLinks[dead.ToString()]);
        Assert.False(graph.ClusterTrustLinks[_cluster[2].Id.ToString()]);
        Assert.Equal(3, graph.IdToPeerName.Count);
        Assert.Equal([_cluster[0].Id.ToString(), _cluster[2].Id.ToString()], graph.ClusterToIpfs.Keys.Order(Comparer<string>.Create(
            (a, b) => _cluster.ToList().FindIndex(p => p.Id.ToString() == a).CompareTo(_cluster.ToList().FindIndex(p => p.Id.ToString() == b)))));
        Assert.DoesNotContain(_cluster[0].Id.ToString(), graph.ClusterLinks[_cluster[0].Id.ToString()].To);
        Assert.DoesNotContain(dead.ToString(), graph.ClusterLinks[_cluster[0].Id.ToString()].To);
    }

    [Fact]
    public async Task Garbage_is_collected_on_all_members_and_failures_are_reported()
    {
        var dead = Die();
        _cluster[1].Core.Daemon.Error = "away";
        _cluster[2].Consensus.Trusted.Remove(_cluster[0].Id);
        var collected = await _cluster[0].Core.Membership.CollectGarbageAsync(local: false, CancellationToken.None);
        var byPeer = collected.Peers.ToDictionary(p => PeerId.FromBytes(p.Peer.Span));
        Assert.Equal(new[] { _cluster[0].Id, _cluster[1].Id, dead }.Order(), byPeer.Keys.Order());
        Assert.Equal(TestPeer.Cid(0).ToBytes(), Assert.Single(byPeer[_cluster[0].Id].Keys).Key.ToByteArray());
        Assert.Equal(("away", 0), (byPeer[_cluster[1].Id].Error, byPeer[_cluster[1].Id].Keys.Count));
        Assert.StartsWith($"failed to dial: failed to dial {dead}", byPeer[dead].Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Recovery_of_everything_comes_from_all_members()
    {
        for (var i = 0; i < 3; i++)
        {
            _cluster[i].Core.Tracker.Known[TestPeer.Cid(i)] = FakePinTracker.Report(TestPeer.Cid(i), V1.TrackerStatus.PinError);
            _cluster[i].Core.Tracker.Known[TestPeer.Cid(9)] = FakePinTracker.Report(TestPeer.Cid(9), V1.TrackerStatus.PinError);
        }

        var items = new List<V1.GlobalPinInfo>();
        await _cluster[0].Listing.RecoverAllAsync(
            local: false,
            message =>
            {
                items.AddRange(V1.GlobalPinInfoBatch.Parser.ParseFrom(message.Span).Items);
                return Task.CompletedTask;
            },
            CancellationToken.None);
        Assert.Equal([(0, 1), (1, 1), (2, 1), (9, 3)], items.Select(i => (BitConverter.ToInt32(i.Cid.Span[4..]), i.Peers.Count)));
    }

    [Fact]
    public async Task Recovery_of_a_removed_pin_reaches_the_member_whose_unpin_failed_and_names_a_dead_one()
    {
        var (cid, dead) = (TestPeer.Cid(1), Die());
        _cluster[1].Core.Tracker.Known[cid] = FakePinTracker.Report(cid, V1.TrackerStatus.UnpinError);

        var status = await _cluster[0].Status.RecoverAsync(PinScope.All, cid, local: false, CancellationToken.None);

        V1.TrackerStatus Of(PeerId peer) => status.Peers.Single(entry => entry.Peer.ToPeerId() == peer).Status;
        Assert.Equal(V1.TrackerStatus.Unpinned, Of(_cluster[0].Id));
        Assert.Equal(V1.TrackerStatus.UnpinQueued, Of(_cluster[1].Id));
        Assert.Equal(V1.TrackerStatus.ClusterError, Of(dead));
    }

    /// <summary>Adds an unreachable member.</summary>
    private PeerId Die()
    {
        var dead = PrivateKey.GenerateEd25519().PeerId;
        _cluster[0].Consensus.Members.Add(dead);
        _cluster[0].Host.Peerstore.AddAddresses(dead, [Multiaddr.Parse("/ip4/127.0.0.1/tcp/9")], AddressTtl.Permanent);
        return dead;
    }
}
