using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Access;
using Cluster.Gateway.Clients;
using Cluster.Gateway.PublicApi;
using Cluster.Gateway.PublicApi.Relay;
using Cluster.Gateway.PublicApi.Waits;
using Cluster.Gateway.Tests.Rest;
using Cluster.Model.Configuration;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Gateway.Tests.PublicApi;

public sealed class RelayTests : IAsyncLifetime
{
    private FakePeer _peer = null!;
    private PublicApiFixture _api = null!;

    private PinService.PinServiceClient Pins => new(_api.Channel);

    public async ValueTask InitializeAsync()
    {
        _peer = await FakePeer.StartAsync();
        var relay = new MethodRelay(_peer.Client, new PinWaitHook(_peer.Client));
        _api = await PublicApiFixture.StartAsync([relay.CreateService(PinService.Descriptor), relay.CreateService(CopyService.Descriptor)]);
    }

    public async ValueTask DisposeAsync()
    {
        await _api.DisposeAsync();
        await _peer.DisposeAsync();
    }

    [Fact]
    public async Task A_large_batch_outlasts_a_restart_of_the_services()
    {
        string[] cids = ["bafkqaalb", "bafkqaalc", "bafkqaald"];
        var requests = cids.Select(cid => new CreatePinRequest { Cid = cid, Options = new() { Name = new('n', 200_000) } });
        await _peer.StopServicesAsync();

        using var call = Pins.BatchCreatePinsAsync(new() { Requests = { requests } });
        await _peer.StartServicesAsync();

        Assert.Equal(cids.Select(cid => new PinResult { Cid = cid }), (await call).Results);
        Assert.Equal(3, _peer.PublicPins.Written.Count);
    }

    [Fact]
    public async Task A_wait_outlasts_a_restart_without_repeating_its_write()
    {
        var polled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _peer.PublicPins.CountCopies = () =>
        {
            polled.TrySetResult();
            return 0;
        };
        using var call = Pins.BatchCreatePinsAsync(new() { Requests = { new CreatePinRequest { Cid = "bafkqaalb" } }, Wait = new() });
        Assert.Same(polled.Task, await Task.WhenAny(polled.Task, call.ResponseAsync));

        await _peer.StopServicesAsync();
        _peer.PublicPins.CountCopies = () => 1;
        await _peer.StartServicesAsync();

        Assert.Null(Assert.Single((await call).Results).Error);
        Assert.Single(_peer.PublicPins.Written);
    }

    [Theory]
    [InlineData("PinService/GetPin", 400, "fieldViolations")]
    public async Task An_error_names_the_wrong_field(string method, int status, string expected)
    {
        using var response = await _api.Http.PostAsync($"/api/v1/{method}", new StringContent("{}"));

        Assert.Contains(expected, await response.Content.ReadAsStringAsync());
        Assert.Equal(status, (int)response.StatusCode);
    }

    [Theory]
    [InlineData(V1.Role.Pin, "")]
    [InlineData(V1.Role.Read, "https://pins.example")]
    public async Task The_overview_gets_the_URLs_that_its_caller_may_see(V1.Role role, string url)
    {
        var variables = new Dictionary<string, string> { ["CLUSTER_RESTAPI_CONSOLE_GATEWAYS"] = "https://a.example" };
        var configuration = ConfigurationLoader.Load(
            GoldenFiles.Text("files/service.crdt.json"), new() { Folder = "/nowhere", Environment = variables, HostName = "host" });
        var overview = new Overview();
        CurrentCaller.Value = new() { User = "anna", Role = role };

        using var keys = new KeyRing(TimeProvider.System);
        var readers = new ReaderAccess(configuration, new(configuration, new("private", null!, TimeProvider.System)), keys);

        await new OverviewUrlHook(configuration, readers, () => "https://pins.example")
            .AfterAsync(new GetOverviewRequest(), overview, new ApiCallContext(null!, null!, default, null!) { Cancellation = default });

        Assert.Equal(new Overview { Gateways = { variables.Values }, PinningServiceUrl = url }, overview);
    }
}
