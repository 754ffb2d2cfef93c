using System.Diagnostics.Metrics;
using Cluster.Connector.HostedServices;
using Cluster.Contracts.V1;
using Cluster.Testing.FakeIpfs;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging;
using Xunit;

namespace Cluster.Connector.Tests;

/// <summary>An IPFS daemon that stops, restarts or is replaced is reported as unavailable and not as one that rejects requests.</summary>
public sealed class DaemonAwayTests : IAsyncLifetime
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private static readonly Cid Content = Cid.CreateV1(Multicodec.Raw, Multihash.Create(MultihashCode.Identity, "content"u8));

    private readonly ScriptedIpfsDaemon _daemon = new();
    private ConnectorFixture _connector = null!;

    public async ValueTask InitializeAsync() => _connector = await ConnectorFixture.StartAsync(_daemon.Daemon);

    public async ValueTask DisposeAsync()
    {
        await _connector.DisposeAsync();
        await _daemon.DisposeAsync();
    }

    [Fact]
    public async Task A_pin_interrupted_by_a_shutdown_is_unavailable()
    {
        _daemon.Hanging[Content.ToString()] = 0;
        var pin = PinAsync(() => _daemon.ShutDown());
        Assert.Equal(((int)StatusCode.Unavailable, "pin: promise channel was closed"), Fields(await pin));
        Assert.Equal(((int)StatusCode.Unavailable, true), await RejectedAsync("pinner closed"));
    }

    [Fact]
    public async Task A_pin_whose_connection_breaks_is_unavailable()
    {
        _daemon.Hanging[Content.ToString()] = 0;
        var pin = PinAsync(() => _ = _daemon.StopAsync().AsTask());
        Assert.Equal((int)StatusCode.Unavailable, (await pin).Code);
    }

    [Theory]
    [InlineData(502)]
    [InlineData(503)]
    [InlineData(504)]
    public async Task An_error_of_a_proxy_is_unavailable(int status)
    {
        _daemon.ProxyStatus = status;
        Assert.Equal(((int)StatusCode.Unavailable, true), await RejectedAsync($"Code {status}"));
    }

    [Theory]
    [InlineData(401)]
    [InlineData(403)]
    public async Task An_IPFS_daemon_without_access_is_unavailable_until_it_accepts(int status)
    {
        using var watch = _connector.Client.WatchHealth(new Empty());
        await UntilAsync(watch, health => health.Up);
        _daemon.ProxyStatus = status;
        Assert.Equal(((int)StatusCode.Unavailable, true), await RejectedAsync($"Code {status}"));
        Assert.EndsWith(
            $"Code {status}: <html>the upstream does not respond</html> (set ipfs_connector.ipfshttp.api_auth to an AuthSecret that the IPFS daemon accepts)",
            (await UntilAsync(watch, health => !health.Up)).Error, StringComparison.Ordinal);
        _daemon.ProxyStatus = 0;
        await UntilAsync(watch, health => health.Up);
    }

    [Fact]
    public async Task An_IPFS_daemon_that_shuts_down_is_down_although_it_responds()
    {
        using var watch = _connector.Client.WatchHealth(new Empty());
        await UntilAsync(watch, health => health.Up);
        _daemon.ShutDown();
        _connector.Health.RequestCheck();
        var down = await UntilAsync(watch, health => !health.Up);
        Assert.Equal("the IPFS daemon is shutting down", down.Error);
        await _connector.Client.IdAsync(new ConnectorIdRequest());
        Assert.False(_connector.Health.State.Up);
        Assert.InRange(DateTimeOffset.FromUnixTimeSeconds(down.Since.Seconds), DateTimeOffset.UtcNow - Patience, DateTimeOffset.UtcNow);

        await _daemon.StopAsync();
        var refused = await UntilAsync(watch, health => health.Error.Contains("refused", StringComparison.Ordinal));
        Assert.Contains("/api/v0/{request}\": ", refused.RequestError, StringComparison.Ordinal);
        Assert.Equal(down.Since, refused.Since);
        _daemon.Replace();
        _daemon.Start();
        Assert.Equal(ScriptedIpfsDaemon.OtherPeerId, (await UntilAsync(watch, health => health.Up)).Id.Id);
    }

    [Fact]
    public async Task A_path_whose_blocks_are_not_found_is_named()
    {
        _daemon.Silent["resolve"] = 0;
        await using var connector = await ConnectorFixture.StartAsync(_daemon.Daemon, resolveTimeout: TimeSpan.FromSeconds(0.1));
        var error = await Assert.ThrowsAsync<RpcException>(async () => await connector.Client.ResolveAsync(new ResolveRequest { Path = $"/ipfs/{Content}/a" }));
        Assert.Equal(StatusCode.DeadlineExceeded, error.StatusCode);
        Assert.Equal($"could not resolve /ipfs/{Content}/a: the IPFS daemon found no blocks for it within 0.1 s", error.Status.Detail);
    }

    [Fact]
    public void A_repeated_error_is_logged_once_until_the_IPFS_daemon_responds()
    {
        using var meter = new Meter("connector tests");
        var logger = new CapturingLogger();
        var observer = new ConnectorObserver(meter, 0, logger);
        void Fail(params string[] errors) => Array.ForEach(errors, error => observer.PostFailed(new KuboUnreachableException(error)));
        Fail("id", "id", "pin/ls", "id");
        observer.Completed(200, TimeSpan.Zero, 0, 0);
        Fail("id", "id");
        Assert.Equal(["id", "pin/ls", "id"], logger.Lines.Select(line => line.Split(':')[1]));
    }

    [Fact]
    public async Task A_listing_that_a_shutdown_ends_early_fails()
    {
        for (var i = 0; i < 100; i++)
            _daemon.Pin(Cid.CreateV1(Multicodec.Raw, Multihash.Create(MultihashCode.Identity, BitConverter.GetBytes(i))).ToString());
        using (var complete = _connector.Client.ListPins(new ListPinsRequest { Recursive = true, Direct = true }))
            Assert.Equal(100, (await complete.ResponseStream.ReadAllAsync().ToListAsync()).Sum(page => page.Items.Count));
        _daemon.PinsUntilShutdown = 60;
        using var truncated = _connector.Client.ListPins(new ListPinsRequest { Recursive = true });
        var failure = await Assert.ThrowsAsync<RpcException>(async () => await truncated.ResponseStream.ReadAllAsync().ToListAsync());
        Assert.Contains("pinner closed", failure.Status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_direct_pin_of_what_is_pinned_recursively_is_satisfied()
    {
        _daemon.Pin(Content.ToString());
        using var stream = _connector.Client.Calls();
        var cid = ByteString.CopyFrom(Content.Bytes);
        await stream.RequestStream.WriteAsync(new ConnectorCallBatch
        {
            Calls =
            {
                new ConnectorCall { Id = 1, Pin = new ConnectorPinRequest { Cid = cid, MaxDepth = 0 } },
                new ConnectorCall { Id = 2, Status = new PinStatusRequest { Cid = cid, MaxDepth = 0 } },
            },
        });
        await stream.RequestStream.CompleteAsync();
        var results = (await ReadResults(stream).ToListAsync()).ToDictionary(result => result.Id);
        Assert.NotNull(results[1].Done);
        Assert.Equal(Contracts.V1.DaemonPin.Recursive, results[2].Status.Pin);
    }

    [Fact]
    public async Task A_garbage_collection_is_reported_and_holds_pins_back()
    {
        _daemon.Silent["repo/gc"] = 0;
        using var watch = _connector.Client.WatchHealth(new Empty());
        await UntilAsync(watch, health => health.Up);
        using var collection = _connector.Client.RepoGc(new Empty());
        await UntilAsync(watch, health => health is { CollectingGarbage: true, AnnouncesCollection: true });
        await _daemon.Collecting.WaitAsync(Patience);
        var pin = _connector.Client.Pin(new ConnectorPinRequest { Cid = ByteString.CopyFrom(Content.Bytes), MaxDepth = -1 });
        await _connector.Client.RepoStatAsync(new Empty());
        Assert.DoesNotContain(_daemon.Daemon.Received, request => request.Command.StartsWith("pin/", StringComparison.Ordinal));
        collection.Dispose();
        await UntilAsync(watch, health => health is { CollectingGarbage: false, AnnouncesCollection: false });
        Assert.True((await pin.ResponseStream.ReadAllAsync().ToListAsync())[^1].Done);
    }

    [Fact]
    public async Task Only_an_ordered_collection_ends_at_its_timeout()
    {
        _daemon.Silent["repo/gc"] = 0;
        var address = KuboEndpoint.Tcp("127.0.0.1", _daemon.Daemon.Port);
        var kubo = new KuboClient(new KuboOptions { Address = address, RepoGcTimeout = TimeSpan.Zero });
        await using var connector = await ConnectorFixture.StartAsync(address, kubo: kubo);

        using var ordered = connector.Client.RepoGc(new Empty());
        var error = await Assert.ThrowsAsync<RpcException>(async () => await ordered.ResponseStream.ReadAllAsync().ToListAsync());
        Assert.Contains("deadline exceeded", error.Status.Detail, StringComparison.Ordinal);

        // A request whose time is up does not reach the IPFS daemon.
        using var automatic = connector.Client.Collect(new CollectRequest { MaxWaitSeconds = 60 });
        await _daemon.Collecting.WaitAsync(Patience);
        Assert.True(connector.Health.State.CollectingGarbage);
    }

    private sealed class CapturingLogger : ILogger
    {
        public List<string> Lines { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Lines.Add(formatter(state, exception));
    }

    /// <summary>Pins and returns the error; the action runs when there is progress.</summary>
    private async Task<ItemError> PinAsync(Action atProgress)
    {
        using var stream = _connector.Client.Calls();
        await stream.RequestStream.WriteAsync(new ConnectorCallBatch
        {
            Calls = { new ConnectorCall { Id = 1, Pin = new ConnectorPinRequest { Cid = ByteString.CopyFrom(Content.Bytes), MaxDepth = -1 } } },
        });
        var results = ReadResults(stream);
        if (_daemon.ProxyStatus == 0 && !_daemon.Hanging.IsEmpty)
            await results.FirstAsync(result => result.Progress is { Nodes: 2 });
        atProgress();
        return (await results.FirstAsync(result => result.Error != null)).Error;
    }

    private async Task<(int Code, bool HasText)> RejectedAsync(string text)
    {
        _daemon.Hanging.Clear();
        var error = await PinAsync(() => { });
        return (error.Code, error.Message.Contains(text, StringComparison.Ordinal));
    }

    private static (int Code, string Message) Fields(ItemError error) => (error.Code, error.Message);

    private static async Task<DaemonHealth> UntilAsync(AsyncServerStreamingCall<DaemonHealth> watch, Predicate<DaemonHealth> condition)
    {
        using var limit = new CancellationTokenSource(Patience);
        while (await watch.ResponseStream.MoveNext(limit.Token))
        {
            if (condition(watch.ResponseStream.Current))
                return watch.ResponseStream.Current;
        }

        throw new InvalidOperationException("the stream ended");
    }

    private static IAsyncEnumerable<ConnectorCallResult> ReadResults(AsyncDuplexStreamingCall<ConnectorCallBatch, ConnectorCallResultBatch> stream) =>
        stream.ResponseStream.ReadAllAsync().SelectMany(batch => batch.Results.ToAsyncEnumerable());
}
