using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.PeerRpc;
using Libp2p;
using Libp2p.Simulation;
using Libp2p.Transfers;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Consensus.Tests.PeerCalls;

/// <summary>Calls between peers whose response needs longer than their timeout.</summary>
public sealed class TransferCallTests : IAsyncLifetime
{
    private const int ResponseBytes = 300_000;

    private static readonly PeerMethod<byte[], byte[]> Method = new()
    {
        Protocol = "/test/transfer/1.0.0",
        Request = FrameCodec.Bytes,
        Response = FrameCodec.Bytes,
        Class = TrafficClass.Waiting,
        Timeout = TimeSpan.FromSeconds(60),
        MaxStreamsPerPeer = 1,
        Access = PeerAccess.Anyone,
    };

    private readonly FakeTimeProvider _time = new();
    private readonly InMemoryNetwork _network;
    private Libp2pHost _caller = null!;
    private Libp2pHost _callee = null!;
    private PeerCallClient _calls = null!;

    public TransferCallTests() => _network = new(_time);

    public async ValueTask InitializeAsync()
    {
        _caller = CreateHost();
        _callee = CreateHost();
        var handler = PeerHandler.ForCall(Method, static (_, _, _) => Task.FromResult(new byte[ResponseBytes]));
        var server = new PeerCallServer([handler], consensus: null!, options: null!);
        await new Libp2pPeerListener(_callee, server).StartAsync(default);
        await _callee.StartAsync();
        await (await _caller.DialAsync(_callee.Id, _callee.ListenAddresses)).Identified;
        _calls = new(new Libp2pPeerTransport(_caller), server, _time, NullLogger.Instance);

        Libp2pHost CreateHost() => new(new HostOptions
        {
            Key = PrivateKey.GenerateEd25519(),
            Listen = [Multiaddr.Parse("/memory/0")],
            Transports = [_network.AddHost()],
            Time = _time,
        });
    }

    public async ValueTask DisposeAsync() =>
        await PassAsync(Task.WhenAll(_caller.DisposeAsync().AsTask(), _callee.DisposeAsync().AsTask()));

    [Fact]
    public async Task A_response_that_keeps_arriving_is_awaited_beyond_the_timeout()
    {
        _network.Conditions = new() { BytesPerSecond = 3000 };
        var call = _calls.CallAsync(_callee.Id, Method, [], default);

        Assert.True(await PassAsync(call) > Method.Timeout);
        Assert.Equal(ResponseBytes, (await call).GetValueOrThrow().Length);
    }

    [Fact]
    public async Task A_call_waits_for_its_turn_as_long_as_those_before_it_get_responses()
    {
        _network.Conditions = new() { BytesPerSecond = 15_000 };
        var calls = Task.WhenAll(Enumerable.Range(0, 5).Select(_ => _calls.CallAsync(_callee.Id, Method, [], default)));

        await PassAsync(calls);

        Assert.All(await calls, static result => Assert.Null(result.Error));
    }

    [Fact]
    public async Task A_silent_peer_fails_a_call_long_before_the_timeout()
    {
        _network.Partition([0]);
        var call = _calls.CallAsync(_callee.Id, Method, [], default);

        Assert.InRange((await PassAsync(call)).TotalSeconds, 10, 30);
        Assert.Equal(PeerFailure.TimedOut, (await call).Error?.Kind);
    }

    /// <summary>Moves the clock until a task has ended. It waits for the thread pool, but not for the other tests of the process.</summary>
    private async Task<TimeSpan> PassAsync(Task task)
    {
        var started = _time.GetTimestamp();
        while (!task.IsCompleted)
        {
            _time.Advance(TimeSpan.FromMilliseconds(100));
            await Task.Delay(1);
        }

        return _time.GetElapsedTime(started);
    }
}
