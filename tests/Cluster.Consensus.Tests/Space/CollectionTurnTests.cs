using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Space;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Model;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Space;

/// <summary>Three peers that share one view of the cluster and call each other in memory.</summary>
public sealed class CollectionTurnTests : IAsyncLifetime
{
    private readonly PeerId[] _ids = [TestPeer.Id(1), TestPeer.Id(2), TestPeer.Id(3)];
    private readonly TestPeer _peer = new(wrap: static inner => new FakePeersetConsensus(inner, TestPeer.Id(1)));
    private readonly Dictionary<PeerId, CollectionTurn> _turns = [];
    private readonly Dictionary<PeerId, PeerFailure> _failures = [];

    private FakePeersetConsensus Consensus => (FakePeersetConsensus)_peer.Consensus;

    public ValueTask InitializeAsync()
    {
        foreach (var id in _ids)
        {
            Consensus.Members.Add(id);
            Consensus.Trust(id);
            var ping = new Metric { Name = "ping", Peer = id, Value = """{"ipfs_id":"ipfs"}""", Valid = true, Expire = long.MaxValue };
            _peer.Metrics.Update([ping], []);
            var calls = new FakeTurnCalls(id, this);
            _turns[id] = new CollectionTurn(calls, new(Consensus, calls, _peer.Clock), Consensus, _peer.Metrics);
        }

        return ValueTask.CompletedTask;
    }

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Fact]
    public async Task Peers_that_keep_claiming_the_turn_all_get_it_but_never_together()
    {
        var collecting = 0;
        await Task.WhenAll(_ids.Select(id => Task.Run(async () =>
        {
            for (var done = 0; done < 50;)
            {
                done += await _turns[id].TryRunAsync(CollectAsync, default) ? 1 : 0;
                await Task.Delay(Random.Shared.Next(3));
            }
        }))).WaitAsync(TimeSpan.FromMinutes(1));

        async Task CollectAsync()
        {
            Assert.Equal(1, Interlocked.Increment(ref collecting));
            await Task.Yield();
            Interlocked.Decrement(ref collecting);
        }
    }

    [Fact]
    public async Task An_urgent_collection_does_not_wait_for_the_turn()
    {
        var end = new TaskCompletionSource();
        var running = await BeginSecondAsync(end.Task);

        Assert.False(await TryFirstAsync());
        Assert.True(await _turns[_ids[0]].TryRunAsync(static () => Task.CompletedTask, isUrgent: true, default));

        end.SetResult();
        Assert.True(await running);
    }

    [Fact]
    public async Task The_turn_is_free_again_after_a_failure_and_an_untrusted_peer_cannot_keep_it()
    {
        var end = new TaskCompletionSource();
        var running = await BeginSecondAsync(end.Task);
        Assert.False(await TryFirstAsync());
        Consensus.Trusted.Remove(_ids[1]);
        Assert.True(await TryFirstAsync());

        Consensus.Trust(_ids[1]);
        end.SetException(new IOException());
        await Assert.ThrowsAsync<IOException>(() => running);
        Assert.True(await TryFirstAsync());
    }

    [Theory]
    [InlineData(PeerFailure.Unsupported, true)]
    [InlineData(PeerFailure.Unreachable, true)]
    [InlineData(PeerFailure.Busy, false)]
    [InlineData(PeerFailure.TimedOut, false)]
    public async Task A_slow_peer_puts_a_collection_off_but_an_old_or_dead_one_does_not(PeerFailure failure, bool collects)
    {
        _failures[_ids[2]] = failure;
        Assert.Equal(collects, await TryFirstAsync());
    }

    /// <summary>Returns once the second peer collects. If the first one asked sooner, both could see each other and give up.</summary>
    private async Task<Task<bool>> BeginSecondAsync(Task end)
    {
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var running = _turns[_ids[1]].TryRunAsync(CollectAsync, default);
        await begun.Task;
        return running;

        Task CollectAsync()
        {
            begun.SetResult();
            return end;
        }
    }

    private Task<bool> TryFirstAsync() => _turns[_ids[0]].TryRunAsync(static () => Task.CompletedTask, default);

    private sealed class FakeTurnCalls(PeerId self, CollectionTurnTests cluster) : FakePeerCalls
    {
        public override PeerId LocalPeer => self;

        public override async Task<PeerResult<TResponse>> CallAsync<TRequest, TResponse>(
            PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken)
        {
            await Task.Yield();
            return cluster._failures.TryGetValue(peer, out var failure)
                ? new(new PeerError(failure, "failed"))
                : new((TResponse)(object)await cluster._turns[peer].HandleAsync(self, new V1.Empty(), cancellationToken));
        }
    }
}
