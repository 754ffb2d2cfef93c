using System.Text.Json.Nodes;
using Cluster.Consensus.Events;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.Workers;
using Cluster.Testing.Services;
using Grpc.Core;
using Libp2p;
using Microsoft.Extensions.Logging.Abstractions;
using StandardWebhooks;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.Events;

public sealed class WebhookTests : IAsyncLifetime
{
    private readonly TestPeer _peer = new();

    // Its clock stands still, so that no request times out on a busy machine.
    private readonly WebhookSender _sender =
        new(PrivateKey.GenerateEd25519(), new FakeTimeProvider(DateTimeOffset.UtcNow), NullLogger.Instance);
    private FakeWebhookReceiver _receiver = null!;
    private WebhookRegistry _webhooks = null!;

    public async ValueTask InitializeAsync()
    {
        _receiver = await FakeWebhookReceiver.StartAsync();
        await StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _webhooks.StopAsync(default);
        _sender.Dispose();
        await _receiver.DisposeAsync();
        await _peer.DisposeAsync();
    }

    [Fact]
    public async Task A_library_for_Standard_Webhooks_accepts_the_signature_and_nothing_is_replicated()
    {
        var secret = (await CreateAsync("one", "pin.removed")).Secret;
        var other = (await CreateAsync("two", "peer")).Secret;
        Assert.True(_peer.State.IsEmpty);
        await _peer.ForceAsync(Request(1, new() { Name = "Größe \"1\"\n" }));
        await _peer.UnpinAsync(1);
        var (body, headers) = await _receiver.ReadAsync();
        new StandardWebhook(secret).Verify(body, headers);
        Assert.ThrowsAny<Exception>(() => new StandardWebhook(other).Verify(body, headers));
        var json = JsonNode.Parse(body)!;
        Assert.Equal(("pin.removed", "Größe \"1\"\n"), ((string?)json["type"], (string?)json["data"]!["name"]));
    }

    [Theory]
    [InlineData(413)]
    [InlineData(307)]
    public async Task A_rejected_event_holds_up_no_other_and_comes_after_a_restart(int status)
    {
        _receiver.Respond = body => Task.FromResult(body.Contains("unwanted") ? status : 204);
        var secret = (await CreateAsync("one")).Secret;
        await _peer.ForceAsync([Request(0, new() { Name = "unwanted" }), .. Enumerable.Range(1, 30).Select(i => Request(i))]);
        await UntilAsync(hook => hook is { DeliveredCount: 30, QueuedCount: 1 } && hook.LastError.EndsWith($"status {status}"));
        for (var i = 0; i < 30; i++)
            Assert.DoesNotContain("unwanted", (await _receiver.ReadAsync()).Body);

        await _webhooks.StopAsync(default);
        _receiver.Respond = _ => Task.FromResult(204);
        await _peer.ForceAsync(Request(31));
        await StartAsync();
        await UntilAsync(hook => hook is { DeliveredCount: 32, QueuedCount: 0, LastError: "" });
        var (body, headers) = await _receiver.ReadAsync();
        new StandardWebhook(secret).Verify(body, headers);
    }

    [Fact]
    public async Task An_event_is_repeated_with_backoff_and_given_up_after_three_days()
    {
        var attempts = 0;
        _receiver.Respond = _ => Task.FromResult(500 + (Interlocked.Increment(ref attempts) % 2));
        await CreateAsync("one");
        await _peer.ForceAsync(Request(1));
        var start = _peer.Clock.GetUtcNow();
        await _peer.Clock.PassUntilAsync(UntilAsync(hook => hook is { AbandonedCount: 1, QueuedCount: 0 }), TimeSpan.FromMinutes(10));
        Assert.Equal(WebhookWorker.MaxAttempts, attempts);
        Assert.True(_peer.Clock.GetUtcNow() - start >= TimeSpan.FromDays(3));
    }

    [Fact]
    public async Task A_receiver_that_is_gone_gets_nothing_more_also_after_a_restart()
    {
        var attempts = 0;
        _receiver.Respond = _ => Task.FromResult(Interlocked.Increment(ref attempts) == 1 ? 410 : 204);
        await CreateAsync("one");
        await _peer.ForceAsync(Request(1));
        await UntilAsync(hook => hook is { Disabled: true, QueuedCount: 0, AbandonedCount: 1 } && hook.LastError.Contains("410"));
        await _webhooks.StopAsync(default);
        await StartAsync();

        await CreateAsync("two");
        await _peer.ForceAsync(Request(2));
        await UntilAsync(_ => _webhooks.List()[1].DeliveredCount == 1);
        await _webhooks.StopAsync(default);
        Assert.Equal((2, 0), (attempts, _webhooks.List()[0].QueuedCount));
    }

    [Theory]
    [InlineData(429, "300", 300)]
    [InlineData(503, "60", 60)]
    [InlineData(429, null, 5)]
    [InlineData(429, "Fri, 31 Dec 2100 00:00:00 GMT", 86_400)]
    public async Task A_busy_receiver_gets_no_event_until_its_pause_is_over(int status, string? retryAfter, int seconds)
    {
        var times = new System.Collections.Concurrent.ConcurrentQueue<TimeSpan>();
        _receiver.RetryAfter = retryAfter;
        _receiver.Respond = _ =>
        {
            times.Enqueue(_peer.Clock.GetUtcNow() - _peer.Clock.Start);
            return Task.FromResult(times.Count == 1 ? status : 204);
        };
        await CreateAsync("one");
        await _peer.ForceAsync(Request(1));
        var pause = TimeSpan.FromSeconds(seconds);
        await UntilAsync(hook => hook.ResumeTime?.ToDateTimeOffset() == _peer.Clock.Start + pause);
        await _webhooks.StopAsync(default);
        await StartAsync();
        await _peer.ForceAsync(Request(2));
        await UntilAsync(hook => hook.QueuedCount == 2);

        await _peer.Clock.PassUntilAsync(UntilAsync(hook => hook.DeliveredCount == 2), pause / 4);
        Assert.All(times.Skip(1), time => Assert.True(time >= pause));
    }

    [Fact]
    public async Task A_request_that_hangs_holds_up_neither_other_events_nor_the_removal()
    {
        var response = new TaskCompletionSource<int>();
        _receiver.Respond = body => body.Contains("slow") ? response.Task : Task.FromResult(204);
        await CreateAsync("one");
        await _peer.ForceAsync(Request(1, new() { Name = "slow" }), Request(2));
        Assert.Contains(Cid(2).ToString(), (await _receiver.ReadAsync()).Body);
        Assert.Equal("webhook-one", Assert.Single(_peer.Get<WorkerRunner>().GetStatuses()).Name);
        await _webhooks.DeleteAsync("one", default);
        Assert.Empty(_peer.Get<WorkerRunner>().GetStatuses());
        Assert.Empty(_webhooks.List());
        Assert.Empty(new WebhookStore(_peer.Database, "one").ListQueued());
        response.SetResult(500);
    }

    [Fact]
    public async Task Invalid_repeated_and_surplus_webhooks_are_rejected()
    {
        foreach (var url in new[] { "", "/hook", _receiver.Url.Replace("http", "ftp"), _receiver.Url.Replace("//", "//me:pw@") })
            await ExpectAsync(StatusCode.InvalidArgument, _webhooks.CreateAsync(new() { Name = "a", Url = url }, default));
        await ExpectAsync(StatusCode.InvalidArgument, CreateAsync("a/b"));
        await ExpectAsync(StatusCode.InvalidArgument, CreateAsync("a", "pins"));
        await ExpectAsync(StatusCode.NotFound, _webhooks.DeleteAsync("a", default));
        for (var i = 0; i < 16; i++)
            await CreateAsync($"hook{i}");
        await ExpectAsync(StatusCode.AlreadyExists, CreateAsync("hook1"));
        await ExpectAsync(StatusCode.FailedPrecondition, CreateAsync("more"));

        static async Task ExpectAsync(StatusCode code, Task call) =>
            Assert.Equal(code, (await Assert.ThrowsAsync<RpcException>(() => call)).StatusCode);
    }

    private Task<CreateWebhookResponse> CreateAsync(string name, params string[] types) =>
        _webhooks.CreateAsync(new() { Name = name, Url = _receiver.Url, Types_ = { types } }, default);

    private Task StartAsync()
    {
        var demand = new CopyDemand(_peer.State, _peer.Clock);
        var feed = new EventFeed(_peer.State, demand, _peer.Get<OwnerEventIndex>(), _peer.Clock);
        var workers = _peer.Get<WorkerRunner>();
        _webhooks = new(new(
            _peer.State, feed, demand, _sender, workers, _peer.Clock, NullLoggerFactory.Instance, _peer.Metrics, new Random(1)));
        return _webhooks.StartAsync(default);
    }

    private Task UntilAsync(Func<Webhook, bool> condition) => Eventually.HoldsAsync(() => condition(_webhooks.List()[0]));
}
