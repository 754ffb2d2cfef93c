using System.Runtime.CompilerServices;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Hosting.Workers;
using Libp2p;

namespace Cluster.Consensus.Tests.PeerCalls;

public sealed class PeerCallTests : IAsyncLifetime
{
    private static readonly PeerMethod<byte[], byte[]> Echo = CreateMethod("/test/echo", isStreaming: false);
    private static readonly PeerMethod<byte[], byte[]> Count = CreateMethod("/test/count", isStreaming: true);

    private readonly Signal _entered = new();
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private RpcTestPeer[] _peers = [];

    private RpcTestPeer Caller => _peers[0];

    private RpcTestPeer Other => _peers[1];

    public async ValueTask InitializeAsync() => _peers = await RpcTestPeer.ClusterAsync(2);

    public async ValueTask DisposeAsync() => await new TestCluster(_peers).DisposeAsync();

    [Fact]
    public async Task Hundreds_of_concurrent_calls_all_succeed_with_a_limit_of_four_streams()
    {
        Other.Serve(PeerHandler.ForCall(Echo, (_, request, _) => Task.FromResult(request)));
        var calls = Caller.CreateCalls(TimeProvider.System);
        var results = await Task.WhenAll(Enumerable.Range(0, 250).Select(i => calls.CallAsync(Other.Id, Echo, [(byte)i], default)));
        Assert.Equal(Enumerable.Range(0, 250), results.Select(result => (int)result.GetValueOrThrow()[0]));
    }

    [Fact]
    public async Task A_call_that_gets_no_turn_is_busy_and_one_that_gets_no_response_has_timed_out()
    {
        Other.Serve(PeerHandler.ForStream(Count, CountAsync), PeerHandler.ForCall(Echo, WaitAsync));
        var calls = Caller.CreateCalls();
        var open = new List<IAsyncEnumerator<PeerResult<byte[]>>>();
        while (open.Count < StreamQueue.GetConcurrency(Count))
        {
            open.Add(calls.StreamAsync(Other.Id, Count, [], default).GetAsyncEnumerator());
            Assert.True(await open[^1].MoveNextAsync());
        }

        var queued = calls.CallAsync(Other.Id, Count, [], default);
        var unanswered = calls.CallAsync(Other.Id, Echo, [], default);
        await _entered.WhenSet;
        Caller.Core.Clock.Advance(Echo.Timeout);
        Assert.Equal(PeerFailure.Busy, (await queued).Error?.Kind);
        Assert.Equal(PeerFailure.TimedOut, (await unanswered).Error?.Kind);

        // The time that their reader took did not count against the open streams.
        _released.SetResult();
        foreach (var stream in open)
        {
            Assert.True(await stream.MoveNextAsync() && stream.Current.Succeeded);
            await stream.DisposeAsync();
        }

        Assert.True((await calls.CallAsync(Other.Id, Count, [], default)).Succeeded);
    }

    [Fact]
    public async Task A_peer_that_keeps_rejecting_streams_is_busy()
    {
        Other.Host.Handle(Echo.Protocol, (_, _) => Task.CompletedTask, maxInboundPerPeer: 0);
        var result = await Caller.CreateCalls(TimeProvider.System).CallAsync(Other.Id, Echo, [], default);
        Assert.Equal(PeerFailure.Busy, result.Error?.Kind);
    }

    [Fact]
    public async Task A_cancelled_call_throws_and_stops_its_handler()
    {
        var stopped = new Signal();
        Other.Serve(PeerHandler.ForCall(Echo, (caller, request, token) =>
        {
            token.Register(stopped.Set);
            return WaitAsync(caller, request, token);
        }));
        using var cancellation = new CancellationTokenSource();
        var call = Caller.CreateCalls().CallAsync(Other.Id, Echo, [], cancellation.Token);
        await _entered.WhenSet;
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        await stopped.WhenSet.WaitAsync(Echo.Timeout / 2);
    }

    [Fact]
    public async Task Each_peer_has_its_own_result_and_the_local_one_needs_no_network()
    {
        var handler = PeerHandler.ForCall(Echo, (caller, _, _) => Task.FromResult(caller.Bytes.ToArray()));
        var results = await Caller.CreateCalls(null, handler).CallAllAsync([Caller.Id, Other.Id, TestPeer.Id(9)], Echo, [], default);
        Assert.Equal([null, PeerFailure.Unsupported, PeerFailure.Unreachable], results.Select(each => each.Result.Error?.Kind));
        Assert.Equal(Caller.Id, PeerId.FromBytes(results[0].Result.GetValueOrThrow()));
    }

    [Fact]
    public async Task Neither_an_untrusted_caller_nor_an_oversized_request_reaches_the_handler()
    {
        Other.Serve(PeerHandler.ForCall(Echo, WaitAsync));
        var calls = Caller.CreateCalls();
        Assert.False((await calls.CallAsync(Other.Id, Echo, new byte[Echo.MaxRequestBytes + 1], default)).Succeeded);
        Other.Consensus.Trusted.Remove(Caller.Id);
        Assert.False((await calls.CallAsync(Other.Id, Echo, [], default)).Succeeded);
        Assert.False(_entered.WhenSet.IsCompleted);
    }

    private static PeerMethod<byte[], byte[]> CreateMethod(string protocol, bool isStreaming) => new()
    {
        Protocol = protocol,
        Request = FrameCodec.Bytes,
        Response = FrameCodec.Bytes,
        IsStreaming = isStreaming,
        MaxStreamsPerPeer = 4,
        Timeout = TimeSpan.FromMinutes(2),
    };

    private async Task<byte[]> WaitAsync(PeerId caller, byte[] request, CancellationToken cancellationToken)
    {
        _entered.Set();
        await _released.Task.WaitAsync(cancellationToken);
        return request;
    }

    private async IAsyncEnumerable<byte[]> CountAsync(
        PeerId caller, byte[] request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        yield return [1];
        await _released.Task.WaitAsync(cancellationToken);
        yield return [2];
    }
}
