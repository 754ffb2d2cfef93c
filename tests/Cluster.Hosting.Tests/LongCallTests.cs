using System.Threading.Channels;
using Cluster.Contracts.V1;
using Cluster.Hosting.Clients;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Hosting.Tests;

/// <summary>Calls whose time depends on the size of content or on the speed of a link.</summary>
public sealed class LongCallTests : IAsyncLifetime
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MostOfTheLimit = StandstillLimit.OfLists * 0.9;

    private readonly FakeTimeProvider _time = new();
    private SlowConnector _service = null!;
    private TestPeer _peer = null!;
    private Connector.ConnectorClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        _peer = new TestPeer();
        var host = await _peer.StartAsync(ServiceName.Connector, service => service.MapGrpc<SlowConnector>());
        _service = host.Services.GetRequiredService<SlowConnector>();
        _client = new(_peer.Channels.For(ServiceName.Connector));
    }

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Fact]
    public async Task A_watched_call_does_not_get_the_deadline_of_an_ordinary_one()
    {
        await _client.PinStoredAsync(new());
        Assert.InRange(_service.Deadline, DateTime.UtcNow, DateTime.UtcNow.AddHours(1));

        var liveness = ServiceLiveness.Create(_peer.Channels.For(ServiceName.Connector), _time);
        await liveness.CallAsync(options => _client.PinStoredAsync(new(), options), _time, default);

        Assert.Equal(DateTime.MaxValue, _service.Deadline);
    }

    [Fact]
    public async Task A_list_runs_for_days_and_ends_only_when_it_stands_still()
    {
        using var call = StandstillLimit.Open("RepoGc", options => _client.RepoGc(new(), options), _time, default);
        for (var page = 0; page < 20; page++)
        {
            _time.Advance(MostOfTheLimit);
            _service.Pages.Writer.TryWrite(new());
            Assert.True(await call.ResponseStream.MoveNext(default).WaitAsync(Patience));
        }

        _time.Advance(StandstillLimit.OfLists);

        await _service.Ended.Task.WaitAsync(Patience);
        var error = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext(default));
        Assert.Equal(StatusCode.DeadlineExceeded, error.StatusCode);
    }

    [Fact]
    public async Task A_list_that_its_caller_cancels_is_not_reported_as_late()
    {
        using var caller = new CancellationTokenSource();
        using var call = StandstillLimit.Open("RepoGc", options => _client.RepoGc(new(), options), _time, caller.Token);

        await caller.CancelAsync();

        var error = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext(default));
        Assert.Equal(StatusCode.Cancelled, error.StatusCode);
    }

    private sealed class SlowConnector : Connector.ConnectorBase
    {
        public DateTime Deadline { get; private set; }

        public Channel<RepoGcResponse> Pages { get; } = Channel.CreateUnbounded<RepoGcResponse>();

        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override Task<PinStoredResponse> PinStored(PinStoredRequest request, ServerCallContext context)
        {
            Deadline = context.Deadline;
            return Task.FromResult(new PinStoredResponse());
        }

        public override async Task RepoGc(Empty request, IServerStreamWriter<RepoGcResponse> responses, ServerCallContext context)
        {
            context.CancellationToken.Register(Ended.SetResult);
            await foreach (var page in Pages.Reader.ReadAllAsync(context.CancellationToken))
                await responses.WriteAsync(page);
        }
    }
}
