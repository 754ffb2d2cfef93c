using System.Net;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Access;
using Cluster.Gateway.Budgets;
using Cluster.Gateway.Http;
using Cluster.Gateway.PinningService;
using Cluster.Gateway.PublicApi;
using Cluster.Gateway.Rest;
using Cluster.Gateway.Tests.Http;
using Cluster.Gateway.Tests.PublicApi;
using Cluster.Gateway.Tests.Rest;
using Cluster.Hosting.Lifetime;
using Grpc.Core;

namespace Cluster.Gateway.Tests.Budgets;

public sealed class BudgetTests
{
    private const int Capacity = 4 << 20;

    private readonly RecordingTimeProvider _timeProvider = new();
    private readonly RequestBudgets _budgets = new(new(0))
    {
        Bytes = new(Capacity, "bytes"),
        Lists = new(1, "concurrent lists"),
        Uploads = new(1, "concurrent uploads"),
        Folders = new(100, "bytes"),
    };

    private int _aborts;

    [Fact]
    public async Task Queued_requests_run_in_order_and_cancelled_ones_hold_nothing()
    {
        using BudgetLease first = CreateLease(), cancelled = CreateLease(), second = CreateLease(), third = CreateLease();
        await first.EnterAsync(_budgets.Lists, default);
        await Assert.ThrowsAsync<OperationCanceledException>(() => cancelled.EnterAsync(_budgets.Lists, new(canceled: true)).AsTask());
        Task earlier = second.EnterAsync(_budgets.Lists, default).AsTask(), later = third.EnterAsync(_budgets.Lists, default).AsTask();

        first.Dispose();
        await earlier;
        await _timeProvider.PassUntilAsync(later, SharedBudget.QueueTimeout);

        var error = await Assert.ThrowsAsync<LimitException>(() => later);
        Assert.Equal((503, "this peer is busy with its limit of 1 concurrent lists: try again later"), (error.Status, error.Message));
        Assert.Equal(0, _aborts);
    }

    [Fact]
    public async Task One_user_fills_neither_a_budget_nor_its_queue()
    {
        var slots = new SharedBudget(2, "slots");
        BudgetLease[] ofAnn = [.. Enumerable.Range(0, 130).Select(_ => CreateLease("ann"))];
        Task[] entering = [.. ofAnn.Select(lease => lease.EnterAsync(slots, default).AsTask())];
        Assert.StartsWith("ann is at a user's limit of 1 slots", (await Assert.ThrowsAsync<LimitException>(() => entering[^1])).Message);

        using BudgetLease ben = CreateLease("ben"), cleo = CreateLease("cleo");
        Assert.True(ben.EnterAsync(slots, default).AsTask().IsCompletedSuccessfully);
        Task last = cleo.EnterAsync(slots, default).AsTask();
        slots.Release(ben);
        await last.WaitAsync(TimeSpan.FromMinutes(1));
        Array.ForEach(ofAnn, slots.Release);
        await Task.WhenAll(entering[..^1]).WaitAsync(TimeSpan.FromMinutes(1));

        ofAnn[0].Reserve(Capacity / 4);
        Assert.Equal(503, Assert.Throws<LimitException>(() => ofAnn[1].Reserve(Capacity / 4)).Status);
        ben.Reserve(Capacity / 4);
        Assert.Equal(413, Assert.Throws<LimitException>(() => cleo.Reserve(Capacity / 2)).Status);
    }

    [Theory]
    [InlineData(1, MemoryBudget.BytesPerUpload, 22)]
    [InlineData(1, 600_000, 128)]
    [InlineData(24, MemoryBudget.BytesPerUpload, 512)]
    [InlineData(256, MemoryBudget.BytesPerUpload, 768)]
    public async Task The_memory_of_the_machine_decides_how_many_uploads_run(long gibibytes, long bytes, int expected)
    {
        var budgets = new RequestBudgets(new(gibibytes << 30));
        BudgetLease[] leases = [.. Enumerable.Range(0, expected + 2).Select(_ => new BudgetLease(budgets, _timeProvider, () => { }))];
        Task[] entering = [.. leases.Select(lease => lease.EnterUploadAsync(bytes, default).AsTask())];
        Assert.Equal(expected, entering.Count(static task => task.IsCompletedSuccessfully));

        leases[0].Dispose();
        await entering[^2].WaitAsync(TimeSpan.FromMinutes(1));
        await _timeProvider.PassUntilAsync(entering[^1], SharedBudget.QueueTimeout);

        Assert.Equal(503, (await Assert.ThrowsAsync<LimitException>(() => entering[^1])).Status);
    }

    [Fact]
    public async Task What_becomes_free_goes_to_the_user_who_holds_the_least()
    {
        var slots = new SharedBudget(8, "slots");
        BudgetLease[] running = [.. "aabbccde".Select(user => CreateLease($"{user}"))];
        await Task.WhenAll(running.Select(lease => lease.EnterAsync(slots, default).AsTask()));
        Task[] waiting = [.. "def".Select(user => CreateLease($"{user}").EnterAsync(slots, default).AsTask())];

        slots.Release(running[0]);

        Assert.Same(waiting[2], await Task.WhenAny(waiting).WaitAsync(TimeSpan.FromMinutes(1)));
    }

    [Theory]
    [InlineData(1, 4, 32, null, null)]
    [InlineData(1, 40, 32, null, 3_000_000)]
    [InlineData(1, 100, 3, 50_000_000, 3_000_000)]
    [InlineData(1, 1300, 1, 3_000_000, 100_000)]
    [InlineData(24, 8, 160, null, null)]
    [InlineData(24, 1300, 1, null, 50_000_000)]
    public async Task A_crowd_of_slow_transfers_leaves_room_for_a_user_who_has_none(
        int gibibytes, int users, int each, int? theirs, int? own)
    {
        var budgets = new RequestBudgets(new((long)gibibytes << 30));
        using var ended = new CancellationTokenSource();
        Task[] crowd = [.. Enumerable.Range(0, users * each).SelectMany(i => Enter($"u{i / each}", theirs))];
        Assert.Contains(crowd, static request => !request.IsCompleted);

        Assert.All(Enter("bob", own), static request => Assert.True(request.IsCompletedSuccessfully));
        await ended.CancelAsync();
        await Task.WhenAll(crowd).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        BudgetLease Create(string user, int? length) => new(budgets, _timeProvider, () => { }) { Owner = user, Length = length };

        Task[] Enter(string user, int? length) =>
        [
            Create(user, length).EnterUploadAsync(Math.Min(length ?? int.MaxValue, MemoryBudget.BytesPerUpload), ended.Token).AsTask(),
            Create(user, length).EnterAsync(budgets.Reads, ended.Token).AsTask(),
        ];
    }

    [Theory]
    [InlineData(8, 100)]
    [InlineData(24, 300)]
    public async Task Users_with_three_slow_uploads_each_leave_room_for_an_upload_of_any_length(long gibibytes, int users)
    {
        var budgets = new RequestBudgets(new(gibibytes << 30));
        using var ended = new CancellationTokenSource();
        Task[] crowd = [.. Enumerable.Range(0, 3 * users).Select(i => EnterAsync($"u{i / 3}"))];

        Assert.True(EnterAsync("bob").IsCompletedSuccessfully);
        await ended.CancelAsync();
        await Task.WhenAll(crowd).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        Task EnterAsync(string user) => new BudgetLease(budgets, _timeProvider, () => { }) { Owner = user }
            .EnterUploadAsync(MemoryBudget.BytesPerUpload, ended.Token).AsTask();
    }

    [Fact]
    public async Task Downloads_of_wide_folders_wait_for_the_one_that_has_come_furthest()
    {
        using BudgetLease ahead = CreateLease(), behind = CreateLease(), late = CreateLease();
        await ahead.ReserveFolderAsync(60, TimeSpan.Zero, default);
        await behind.ReserveFolderAsync(40, TimeSpan.Zero, default);

        Task waiting = behind.ReserveFolderAsync(30, TimeSpan.MaxValue, default).AsTask();
        await ahead.ReserveFolderAsync(500, TimeSpan.Zero, default);
        await Assert.ThrowsAsync<LimitException>(() => late.ReserveFolderAsync(1, TimeSpan.Zero, default).AsTask());
        Assert.False(waiting.IsCompleted);
        ahead.Dispose();
        _timeProvider.Advance(TimeSpan.FromSeconds(1));

        await waiting.WaitAsync(TimeSpan.FromMinutes(1));
        await late.ReserveFolderAsync(30, TimeSpan.Zero, default);
    }

    [Fact]
    public async Task A_stalled_client_is_ended_only_when_another_needs_its_part()
    {
        using BudgetLease stalled = CreateLease(), early = CreateLease(), late = CreateLease();
        stalled.Reserve(Capacity);
        var client = new TaskCompletionSource<int>();
        ValueTask<int> read = stalled.WaitForClientAsync(new ValueTask<int>(client.Task));
        Assert.Equal(503, Assert.Throws<LimitException>(() => early.Reserve(Capacity)).Status);

        _timeProvider.Advance(BudgetLease.StallTimeout);
        Assert.Equal(0, _aborts);
        late.Reserve(Capacity);

        Assert.Equal(1, _aborts);
        Assert.Equal(413, Assert.Throws<LimitException>(() => late.Reserve(Capacity)).Status);
        client.SetResult(0);
        await read;
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_client_that_stops_sending_or_reading_loses_its_slot(bool sends)
    {
        var stalled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var route = new Route("POST", "/stall", Permission.Admin, async context =>
        {
            await context.BeginUploadAsync();
            context.Aborted.Register(ended.SetResult);
            // More than the buffers of a socket hold.
            Task transfer = sends ? context.Body.ReadAsync().AsTask() : context.Output.WriteAsync(new byte[64 << 20]).AsTask();
            stalled.SetResult();
            await Task.WhenAll(transfer, ended.Task);
        });
        await using var server = await TestApiServer.StartAsync(_timeProvider, o => o with { Budgets = _budgets }, null, route);
        using var client = new RawHttp(server.Endpoint);
        client.Send("POST /stall HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\n");
        await stalled.Task.WaitAsync(TimeSpan.FromMinutes(1));

        _timeProvider.Advance(BudgetLease.StallTimeout);
        using BudgetLease next = CreateLease();
        await next.EnterAsync(_budgets.Uploads, default).AsTask().WaitAsync(TimeSpan.FromMinutes(1));

        await ended.Task.WaitAsync(TimeSpan.FromMinutes(1));
        Assert.ThrowsAny<IOException>(() => client.Read());
    }

    [Fact]
    public async Task Large_responses_are_rejected_while_the_budget_is_used_and_then_return_it()
    {
        const string Request = "GET /large HTTP/1.1\r\nHost: x\r\n\r\n";
        var route = new Route("GET", "/large", Permission.Admin, context => TestApiServer.Json(context, new string('1', 1 << 20)));
        await using var server = await TestApiServer.StartAsync(options => options with { Budgets = _budgets }, null, route);
        using var client = new RawHttp(server.Endpoint);
        using (BudgetLease other = CreateLease())
        {
            other.Reserve(Capacity + BudgetLease.FreeBytes);
            RawAnswer rejected = client.Exchange(Request);
            Assert.Equal((503, "5"), (rejected.Status, rejected["Retry-After"]));
            Assert.Equal(200, server.Get("/version").Status);
        }

        Assert.All(Enumerable.Range(0, 6), _ => Assert.Equal((1 << 20) + 1, client.Exchange(Request).Body.Length));
    }

    [Fact]
    public async Task Messages_of_the_public_API_share_the_budget()
    {
        var service = new ApiService(PinService.Descriptor, binder => PinService.BindService(binder, new FakePins()));
        await using var api = await PublicApiFixture.StartAsync([service], options => options with { Budgets = _budgets });
        var client = new PinService.PinServiceClient(api.Channel);
        var large = new GetPinRequest { Cid = new string('a', 2 << 20) };
        using (BudgetLease other = CreateLease())
        {
            other.Reserve(Capacity + BudgetLease.FreeBytes);
            var error = await Assert.ThrowsAsync<RpcException>(async () => await client.GetPinAsync(large));
            Assert.Equal(StatusCode.Unavailable, error.StatusCode);
            string path = Contracts.ApiJson.GetCallPath(PinService.Descriptor.FindMethodByName("GetPin"));
            using var body = new StringContent(new string(' ', 70_000));
            Assert.Equal(HttpStatusCode.ServiceUnavailable, (await api.Http.PostAsync(path, body)).StatusCode);
            Assert.Equal("a", (await client.GetPinAsync(new() { Cid = "a" })).Cid);
        }

        Assert.Equal(large.Cid, (await client.GetPinAsync(large)).Cid);
    }

    [Fact]
    public async Task A_large_section_of_a_CAR_file_needs_the_budget()
    {
        await using var peer = await FakePeer.StartAsync();
        Route[] routes = [.. new RestApi(peer.Client, peer.Log).Routes];
        await using var server = await TestApiServer.StartAsync(options => options with { Budgets = _budgets }, null, routes);
        using BudgetLease other = CreateLease();
        other.Reserve(Capacity);
        // The varint announces 4 MiB.
        string body = $"--b\r\nContent-Disposition: form-data\r\n\r\n\u0080\u0080\u0080\u0002{new string('a', 1_750_000)}\r\n--b--";
        string headers = $"Host: x\r\nContent-Type: multipart/form-data; boundary=b\r\nContent-Length: {body.Length}";

        RawAnswer response = RawHttp.Once(server.Endpoint, $"POST /add?format=car HTTP/1.1\r\n{headers}\r\n\r\n{body}");

        Assert.StartsWith("this peer is busy", Assert.Single(response.Trailers).Value, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_large_pinning_request_is_rejected_before_its_body_arrives()
    {
        await using var peer = await FakePeer.StartAsync();
        Route[] routes = [.. new PinningServiceApi(peer.Client).Routes];
        await using var server = await TestApiServer.StartAsync(options => options with { Budgets = _budgets }, null, routes);
        using BudgetLease other = CreateLease();
        other.Reserve(Capacity);

        Assert.Equal(503, server.Request("POST", "/pins", "Content-Length: 900000").Status);
    }

    private BudgetLease CreateLease(string? owner = null) => new(_budgets, _timeProvider, () => _aborts++) { Owner = owner };

    private sealed class FakePins : PinService.PinServiceBase
    {
        public override Task<Pin> GetPin(GetPinRequest request, ServerCallContext context) =>
            Task.FromResult(new Pin { Cid = request.Cid });
    }
}
