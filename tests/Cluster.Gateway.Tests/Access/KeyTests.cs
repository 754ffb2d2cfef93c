using System.Text.Json.Nodes;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Access;
using Cluster.Gateway.Adder;
using Cluster.Gateway.Http;
using Cluster.Gateway.PublicApi.Relay;
using Cluster.Gateway.Tests.Http;
using Cluster.Gateway.Tests.PublicApi;
using Cluster.Gateway.Tests.Rest;
using Grpc.Core;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Gateway.Tests.Access;

public sealed class KeyTests : IDisposable
{
    private const string Secret = "cmk_1";
    private const string WithKey = $"Authorization: Bearer {Secret}";
    private const string WithPassword = "Authorization: Basic YW5uOnB3";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly RecordingTimeProvider _timeProvider = new();
    private readonly TaskCompletionSource<CancellationToken> _streaming = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly KeyRing _keys;

    public KeyTests() => _keys = new(_timeProvider);

    public void Dispose() => _keys.Dispose();

    [Theory]
    [InlineData("revocation", 401)]
    [InlineData("expiry", 401)]
    [InlineData("other role", 403)]
    [InlineData("first key", 401)]
    public async Task A_running_request_ends_with_its_access(string cause, int status)
    {
        await using var server = await StartAsync();
        var (before, header) = cause == "first key" ? (new V1.WatchAccessResponse(), "A: b") : (CreateAccess(), WithKey);
        _keys.Apply(before);
        using var client = new RawHttp(server.Endpoint);
        client.Send($"GET /stream HTTP/1.1\r\nHost: localhost\r\n{header}\r\n\r\n");
        var aborted = await _streaming.Task.WaitAsync(Limit);
        _keys.Apply(before);
        Assert.Equal(200, server.Get("/version", header).Status);
        Assert.False(aborted.IsCancellationRequested);

        if (cause == "expiry")
            _timeProvider.Advance(TimeSpan.FromHours(1));
        else
            _keys.Apply(cause == "revocation" ? new() { Closed = true } : CreateAccess(V1.Role.Pin));
        await Assert.ThrowsAsync<TaskCanceledException>(() => Task.Delay(Limit, aborted));
        Assert.Equal(status, server.Get("/version", header).Status);
    }

    [Fact]
    public async Task A_suspension_ends_running_requests_and_says_why_until_it_is_over()
    {
        await using var server = await StartAsync();
        _keys.Apply(CreateAccess());
        using var client = new RawHttp(server.Endpoint);
        client.Send($"GET /stream HTTP/1.1\r\nHost: localhost\r\n{WithKey}\r\n\r\n");
        var aborted = await _streaming.Task.WaitAsync(Limit);
        var suspended = CreateAccess();
        suspended.Grants[0].Suspended = true;

        _keys.Apply(suspended);

        await Assert.ThrowsAsync<TaskCanceledException>(() => Task.Delay(Limit, aborted));
        Assert.Equal((401, true), (server.Get("/version", WithKey).Status, _keys.IsSuspended(Secret)));
        Assert.Null(_keys.FindByHash(KeySecret.Hash(Secret)));
        _keys.Apply(CreateAccess());
        Assert.Equal(200, server.Get("/version", WithKey).Status);
    }

    [Fact]
    public void A_key_in_use_is_reported_once_a_minute()
    {
        var access = CreateAccess();
        access.Grants[0].Caller.KeyId = "1d";
        _keys.Apply(access);

        for (var second = 0; second < 150; second++)
        {
            Assert.NotNull(_keys.Find(Secret));
            _timeProvider.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(3, _keys.Uses.Unreported.Count);
    }

    [Fact]
    public async Task Nothing_is_open_before_the_keys_are_known_nor_to_an_unknown_key()
    {
        await using var server = await StartAsync();
        Assert.Equal(204, server.Get("/health").Status);
        var waiting = Task.Run(() => server.Get("/version"));
        await _timeProvider.PassUntilAsync(waiting, TimeSpan.FromMinutes(1));
        Assert.Equal(503, (await waiting).Status);

        _keys.Apply(new() { Version = 2 });
        _keys.Apply(CreateAccess());
        Assert.Equal((200, 401), (server.Get("/version").Status, server.Get("/version", WithKey).Status));
    }

    [Fact]
    public async Task A_key_serves_as_a_password_with_its_own_role()
    {
        await using var server = await StartAsync(new() { ["bob"] = "cmk_password" });
        _keys.Apply(CreateAccess());
        string[] logins = [$"ann:{Secret}", $"project:{Secret}", $":{Secret}", "bob:cmk_password", "ann:cmk_2", $"{Secret}:"];
        Assert.Equal([200, 200, 200, 200, 401, 401], logins.Select(GetStatus));
        _keys.Apply(CreateAccess(V1.Role.Pin));
        Assert.Equal(403, GetStatus($"bob:{Secret}"));

        int GetStatus(string login) =>
            server.Get("/version", $"Authorization: Basic {Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(login))}").Status;
    }

    [Theory]
    [InlineData(2, 10)]
    [InlineData(1000, 128)]
    public void A_rate_delays_a_bounded_number_of_requests_and_recovers_with_time(int perSecond, int delayed)
    {
        var rate = new RequestRate(perSecond, _timeProvider);
        var expected = Enumerable.Range(1 - perSecond, perSecond + delayed).Select(place => (double)Math.Max(0, place) / perSecond);
        Assert.All(expected, seconds => Assert.Equal(TimeSpan.FromSeconds(seconds), rate.TryTake()));
        Assert.Null(rate.TryTake());
        _timeProvider.Advance(TimeSpan.FromSeconds(6));
        Assert.Equal(TimeSpan.Zero, rate.TryTake());
    }

    [Fact]
    public async Task A_request_beyond_the_rate_waits_and_one_beyond_the_queue_is_refused()
    {
        await using var server = await StartAsync();
        _keys.Apply(CreateAccess(rate: 1));
        Assert.Equal(200, server.Get("/version", WithKey).Status);
        var rate = _keys.Find(Secret)!.Rate;
        Assert.All(Enumerable.Range(0, 5), _ => Assert.NotNull(rate.TryTake()));
        _keys.Apply(CreateAccess(rate: 1));
        var refused = server.Get("/version", WithKey);
        Assert.Equal((429, "1"), (refused.Status, refused["Retry-After"]));

        _timeProvider.Advance(TimeSpan.FromSeconds(1));
        var delayed = Task.Run(() => server.Get("/version", WithKey));
        await Eventually.HoldsAsync(() => _timeProvider.TimersIn(TimeSpan.FromSeconds(5)) == 1);
        Assert.False(delayed.IsCompleted);
        _timeProvider.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal(200, (await delayed).Status);
    }

    [Fact]
    public async Task A_partial_list_changes_only_the_keys_that_it_names()
    {
        _keys.Apply(CreateAccess(rate: 2));
        var first = _keys.Find(Secret)!;
        var second = CreateAccess(rate: 2);
        second.Partial = true;
        second.Version = 1;
        second.Grants[0].Hash = KeySecret.Hash("cmk_2");
        var applied = _keys.WaitForVersionAsync(0, 2, Limit, default);
        _keys.Apply(second);
        Assert.Same(first, _keys.Find(Secret));
        Assert.Same(first.Rate, _keys.Find("cmk_2")!.Rate);
        Assert.False(applied.IsCompleted);

        _keys.Apply(new() { Closed = true, Partial = true, Version = 2, Removed = { KeySecret.Hash(Secret) } });
        await applied.WaitAsync(Limit);
        Assert.True(first.Ended.IsCancellationRequested);
        Assert.Null(_keys.Find(Secret));
        Assert.Null(_keys.OpenGrant);
        var ended = _keys.Find("cmk_2")!.Ended;
        _timeProvider.Advance(TimeSpan.FromHours(1));
        Assert.True(ended.IsCancellationRequested);
    }

    [Fact]
    public async Task A_token_expires_cannot_be_prolonged_and_is_not_given_for_a_key()
    {
        await using var server = await StartAsync(new() { ["ann"] = "pw" });
        _keys.Apply(CreateAccess(V1.Role.Pin));
        Assert.Equal(400, server.Request("POST", "/token", WithKey).Status);
        Assert.Equal(400, server.Request("POST", "/token?expires-in=-1h", WithPassword).Status);
        var brief = GetToken("?expires-in=12h", WithPassword);
        string[] headers = [WithPassword, GetToken("", WithPassword), brief, GetToken("", brief), GetToken("?expires-in=99h", brief)];
        Assert.All(headers, header => Assert.Equal(200, server.Get("/version", header).Status));
        _timeProvider.Advance(TimeSpan.FromHours(12));
        Assert.Equal([200, 200, 401, 401, 401], headers.Select(header => server.Get("/version", header).Status));

        string GetToken(string query, string header) =>
            $"Authorization: Bearer {JsonNode.Parse(server.Request("POST", "/token" + query, header).Body)!["token"]}";
    }

    [Theory]
    [InlineData(Secret, StatusCode.PermissionDenied)]
    [InlineData("cmk_2", StatusCode.Unauthenticated)]
    public async Task A_grpc_client_gets_a_rejection_as_a_status(string key, StatusCode code)
    {
        _keys.Apply(CreateAccess(V1.Role.Read));
        await using var peer = await FakePeer.StartAsync();
        var users = new MethodRelay(peer.Client).CreateService(UserService.Descriptor);
        await using var api = await PublicApiFixture.StartAsync([users], o => o with { Keys = _keys });
        using var call = new UserService.UserServiceClient(api.Channel).ListUsersAsync(new(), [new("authorization", $"Bearer {key}")]);
        Assert.Equal(code, (await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync)).StatusCode);
    }

    [Fact]
    public void Concurrent_uploads_share_the_quota()
    {
        var running = new System.Collections.Concurrent.ConcurrentDictionary<string, long>();
        UploadMeter first = new("ann", 100, running), second = new("ann", 100, running);
        first.Add(0, 60);
        var status = Assert.Throws<RpcException>(() => second.Add(0, 41)).Status;
        Assert.StartsWith(Denials.QuotaExceeded, status.Detail);
        Assert.Contains("'sites drop'", status.Detail);
        second.Release();
        first.Add(1, 40);
        first.Release();
        Assert.Equal((60, 40, 0), (first.GetSize(0), first.GetSize(1), running.Count));
    }

    private V1.WatchAccessResponse CreateAccess(V1.Role role = V1.Role.Admin, int rate = 0) => new()
    {
        Closed = true,
        Grants =
        {
            new V1.WatchAccessResponse.Types.Grant
            {
                Hash = KeySecret.Hash(Secret),
                Caller = new() { User = "ann", Role = role },
                Expires = _timeProvider.Start.AddHours(1).ToMessage(),
                MaxRequestsPerSecond = rate,
            },
        },
    };

    private Task<TestApiServer> StartAsync(Dictionary<string, string>? passwords = null) => TestApiServer.StartAsync(
        _timeProvider,
        options => options with { Keys = _keys, Credentials = passwords },
        null,
        [new("GET", "/stream", Permission.Admin, StreamAsync), .. TokenEndpoint.Routes]);

    private async ValueTask StreamAsync(RequestContext context)
    {
        _streaming.SetResult(context.Aborted);
        await Task.Delay(Timeout.Infinite, context.Aborted);
    }
}
