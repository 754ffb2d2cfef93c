using System.Net.Http.Headers;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Access;
using Cluster.Gateway.PublicApi;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

namespace Cluster.Gateway.Tests.PublicApi;

public sealed class WatchTests : IAsyncLifetime
{
    private const string Secret = "cmk_1";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly Metadata WithKey = [new("authorization", $"Bearer {Secret}")];

    private readonly KeyRing _keys = new(TimeProvider.System);
    private readonly EndlessEvents _events = new();
    private PublicApiFixture _api = null!;

    public async ValueTask InitializeAsync()
    {
        Contracts.V1.WatchAccessResponse.Types.Grant grant = new()
        {
            Hash = KeySecret.Hash(Secret),
            Caller = new() { User = "ann", Role = Contracts.V1.Role.Pin },
        };
        _keys.Apply(new() { Closed = true, Grants = { grant } });
        _api = await PublicApiFixture.StartAsync([_events.Service], options => options with { Keys = _keys });
    }

    public async ValueTask DisposeAsync()
    {
        await _api.DisposeAsync();
        _keys.Dispose();
    }

    [Fact]
    public async Task A_revoked_key_ends_streams_with_UNAUTHENTICATED()
    {
        using var watch = new EventService.EventServiceClient(_api.Channel).WatchEvents(new(), WithKey);
        Assert.True(await watch.ResponseStream.MoveNext().WaitAsync(Limit));
        _api.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", Secret);
        using var lines = new StreamReader(await _api.Http.GetStreamAsync("/api/v1/events"));

        _keys.Apply(new() { Closed = true });

        var error = await Assert.ThrowsAsync<RpcException>(() => watch.ResponseStream.MoveNext().WaitAsync(Limit));
        Assert.Equal(StatusCode.Unauthenticated, error.StatusCode);
        Assert.Contains("\"status\":\"UNAUTHENTICATED\"", await lines.ReadToEndAsync().WaitAsync(Limit));
    }

    [Fact]
    public async Task All_watches_of_a_user_and_its_other_calls_share_one_connection()
    {
        var options = new GrpcChannelOptions { HttpHandler = new SocketsHttpHandler(), DisposeHttpClient = true };
        using var channel = GrpcChannel.ForAddress(_api.Http.BaseAddress!, options);
        var client = new EventService.EventServiceClient(channel);

        for (var i = 0; i < 256; i++)
            Assert.True(await client.WatchEvents(new(), WithKey).ResponseStream.MoveNext().WaitAsync(Limit));

        Assert.NotNull(await client.ListEventsAsync(new(), WithKey).ResponseAsync.WaitAsync(Limit));
    }

    [Fact]
    public async Task A_list_with_a_field_of_a_newer_client_is_rejected()
    {
        // Field 100, the number 1.
        var request = ListEventsRequest.Parser.ParseFrom(ByteString.CopyFrom(0xa0, 0x06, 1));
        using var call = new EventService.EventServiceClient(_api.Channel).ListEventsAsync(request, WithKey);

        Assert.Equal(StatusCode.InvalidArgument, (await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync)).StatusCode);
    }

    [Theory]
    [InlineData(StatusCode.Unavailable, 503)]
    [InlineData(StatusCode.ResourceExhausted, 429)]
    public async Task A_busy_peer_says_when_to_retry(StatusCode code, int status)
    {
        _events.Error = new RpcException(new Status(code, "later"));

        var response = await Task.Run(() => _api.Server.Get("/api/v1/changes", $"Authorization: Bearer {Secret}"));

        Assert.Equal((status, "5"), (response.Status, response["Retry-After"]));
    }

    private sealed class EndlessEvents : EventService.EventServiceBase
    {
        public RpcException? Error { get; set; }

        public ApiService Service => new(EventService.Descriptor, binder => EventService.BindService(binder, this));

        public override Task<ListEventsResponse> ListEvents(ListEventsRequest request, ServerCallContext context) =>
            Error is null ? Task.FromResult(new ListEventsResponse()) : throw Error;

        public override async Task WatchEvents(
            WatchEventsRequest request, IServerStreamWriter<WatchEventsResponse> responseStream, ServerCallContext context)
        {
            await responseStream.WriteAsync(new(), context.CancellationToken);
            await Task.Delay(Timeout.Infinite, context.CancellationToken);
        }
    }
}
