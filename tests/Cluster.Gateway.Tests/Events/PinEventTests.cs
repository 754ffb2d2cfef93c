using System.Text.Json.Nodes;
using System.Threading.Channels;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Events;
using Cluster.Testing.Services;
using Dapr.Client;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Gateway.Tests.Events;

/// <summary>Events that go out through a Dapr sidecar.</summary>
public sealed class PinEventTests : IAsyncLifetime
{
    private const string First = "bafkqaalb";
    private const string Second = "bafkqaalc";

    private readonly string _folder = Directory.CreateTempSubdirectory("events-").FullName;
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromMinutes(2));
    private readonly FakeJournal _journal = new();
    private readonly FakeState _state = new();
    private readonly FakeSidecar _sidecar = new();
    private GrpcTestServer[] _servers = [];
    private PinEventPublisher? _publisher;

    private PinEventOptions Options => new("pubsub", "pins", "/ipfs-cluster/one", Path.Combine(_folder, "position"), EventTypes.Select([]));

    public async ValueTask InitializeAsync() =>
        _servers = await Task.WhenAll(GrpcTestServer.StartAsync(_journal), GrpcTestServer.StartAsync(_state), GrpcTestServer.StartAsync(_sidecar));

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        foreach (var server in _servers)
            await server.DisposeAsync();
        _timeout.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_rejected_event_holds_up_only_its_CID_and_outlasts_a_restart()
    {
        _sidecar.Accepts = request => Task.FromResult(!request.Data.ToStringUtf8().Contains("0102-8-", StringComparison.Ordinal));
        var (_, stream) = await StartAsync();
        await stream.WriteAsync(Page("a", Put(First, 8)));
        await stream.WriteAsync(Page("b", new StateChange { Sequence = 9, Removed = Put(First, 9).Put }, Put(Second, 10)));
        await ExpectAsync("pin.added", Second);
        await Eventually.HoldsAsync(
            async () => (await File.ReadAllTextAsync(Options.PositionPath, _timeout.Token)).StartsWith("10 ", StringComparison.Ordinal));
        await StopAsync();

        // Another sidecar, so that no attempt of the stopped publisher arrives late.
        var sidecar = new FakeSidecar();
        await _servers[2].DisposeAsync();
        _servers[2] = await GrpcTestServer.StartAsync(sidecar);
        Assert.Equal("b", (await StartAsync()).Cursor);
        Assert.Equal($"0102-8-{First}", (string?)(await ExpectAsync("pin.added", First, sidecar))["id"]);
        Assert.Equal(First, (string?)(await ExpectAsync("pin.removed", First, sidecar))["data"]!["cid"]);
    }

    [Fact]
    public async Task An_oversized_event_is_sent_without_its_options()
    {
        _sidecar.Accepts = request => Task.FromResult(request.Data.Length < 64_000);
        var large = Put(First, 8);
        large.Put.Options = new() { Name = new string('n', 900_000) };
        await (await StartAsync()).Stream.WriteAsync(Page("a", large, Put(Second, 9)));
        await ExpectAsync("pin.added", Second);
        Assert.True((bool)(await ExpectAsync("pin.added", First))["data"]!["truncated"]!);
    }

    [Fact]
    public async Task A_reset_is_announced_before_the_pinset_is_published_again()
    {
        _state.Response = new() { Reset = true, SnapshotDone = true, Changes = { Put(First, 20) }, Sequence = 20, Epoch = ByteString.CopyFrom(3) };
        var page = Page("a", Put(First, 20));
        page.Items.Insert(0, new() { Event = new() { Id = "r", Type = EventTypes.Reset, EventTime = new() } });
        page.Items.Add(new WatchJournalResponse.Types.Item { Event = new() { Type = EventTypes.PinFailed, Cid = First, Reason = "why", EventTime = new() } });
        await (await StartAsync()).Stream.WriteAsync(page);
        await ExpectAsync("reset", null);
        Assert.Equal($"03-20-{First}", (string?)(await ExpectAsync("pin.added", First))["id"]);
        Assert.Equal("why", (string?)(await ExpectAsync("pin.failed", First))["data"]!["reason"]);
    }

    [Fact]
    public async Task The_position_of_the_last_release_is_continued()
    {
        await File.WriteAllTextAsync(Options.PositionPath, "6 0102\n");
        _state.Response = new() { Changes = { Put(First, 7) }, Sequence = 7, Epoch = ByteString.CopyFrom(1, 2) };
        await StartAsync();
        await ExpectAsync("pin.added", First);
        Assert.Equal(new StateWatchRequest { After = 6, Epoch = ByteString.CopyFrom(1, 2) }, _state.Request);
    }

    [Fact]
    public async Task An_event_without_a_response_counts_as_rejected_after_ten_seconds()
    {
        var (time, response) = (new RecordingTimeProvider(), new TaskCompletionSource<bool>());
        _sidecar.Accepts = _ => response.Task;
        var outbox = new DaprOutbox(CreateClient(), Options, time, NullLogger.Instance);
        var sent = outbox.SendAsync([new(First, "{}")], _timeout.Token);
        time.Advance(TimeSpan.FromSeconds(10));
        await sent;
        Assert.Single(outbox.Rejected);
        response.SetResult(false);
    }

    private static StateChange Put(string cid, ulong sequence) =>
        new() { Sequence = sequence, Put = new Pin { Cid = Cid.Parse(cid).ToByteString(), Type = PinType.Data } };

    private static WatchJournalResponse Page(string cursor, params StateChange[] changes) => new()
    {
        Cursor = cursor,
        Items = { changes.Select(change => new WatchJournalResponse.Types.Item { Change = change, Event = new() { EventTime = new() } }) },
    };

    private DaprClient CreateClient() => new DaprClientBuilder().UseGrpcEndpoint("http://" + _servers[2].Channel.Target).Build();

    private async Task<(string Cursor, IServerStreamWriter<WatchJournalResponse> Stream)> StartAsync()
    {
        _publisher = new(new(_servers[0].Channel), new(_servers[1].Channel), CreateClient(), Options, TimeProvider.System, NullLogger.Instance);
        await _publisher.StartAsync(_timeout.Token);
        return await _journal.Watches.Reader.ReadAsync(_timeout.Token);
    }

    private async Task StopAsync()
    {
        using var publisher = _publisher;
        await (publisher?.StopAsync(CancellationToken.None) ?? Task.CompletedTask);
    }

    private async Task<JsonNode> ExpectAsync(string type, string? subject, FakeSidecar? sidecar = null)
    {
        var request = await (sidecar ?? _sidecar).Events.Reader.ReadAsync(_timeout.Token);
        Assert.Equal(("pubsub", "pins", "application/cloudevents+json"), (request.PubsubName, request.Topic, request.DataContentType));
        var json = JsonNode.Parse(request.Data.ToStringUtf8())!;
        Assert.Equal(("1.0", "/ipfs-cluster/one"), ((string?)json["specversion"], (string?)json["source"]));
        Assert.Equal(("io.ipfscluster." + type, subject), ((string?)json["type"], (string?)json["subject"]));
        Assert.Equal(subject, request.Metadata.GetValueOrDefault("partitionKey"));
        return json;
    }

    private sealed class FakeJournal : JournalService.JournalServiceBase
    {
        public Channel<(string, IServerStreamWriter<WatchJournalResponse>)> Watches { get; } =
            Channel.CreateUnbounded<(string, IServerStreamWriter<WatchJournalResponse>)>();

        public override async Task WatchJournal(WatchJournalRequest request, IServerStreamWriter<WatchJournalResponse> responseStream, ServerCallContext context)
        {
            await responseStream.WriteAsync(Page("start"));
            Watches.Writer.TryWrite((request.Cursor, responseStream));
            await Task.Delay(Timeout.Infinite, context.CancellationToken);
        }
    }

    private sealed class FakeState : State.StateBase
    {
        public StateWatchResponse Response { get; set; } = new();

        public StateWatchRequest? Request { get; private set; }

        public override Task<StateInfoResponse> Info(Empty request, ServerCallContext context) =>
            Task.FromResult(new StateInfoResponse { Sequence = 7, Epoch = ByteString.CopyFrom(1, 2) });

        public override Task Watch(StateWatchRequest request, IServerStreamWriter<StateWatchResponse> responseStream, ServerCallContext context)
        {
            Request = request;
            return responseStream.WriteAsync(Response);
        }
    }
}
