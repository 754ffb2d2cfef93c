using System.Net;
using System.Text.Json.Nodes;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Http;
using Cluster.Gateway.PublicApi;
using Cluster.Hosting.PublicApi;
using Cluster.RestClient;
using Google.Rpc;
using Grpc.Core;
using Grpc.Health.V1;
using Grpc.Net.Client;
using Grpc.Reflection.V1;

namespace Cluster.Gateway.Tests.PublicApi;

public sealed class PublicApiTests
{
    private const string Cid = "bafkqaaa";

    [Fact]
    public async Task One_plain_port_serves_grpc_json_and_the_rest_api()
    {
        await using var api = await StartAsync();

        Assert.Equal(Cid, (await new PinService.PinServiceClient(api.Channel).GetPinAsync(new() { Cid = Cid })).Cid);
        Assert.Equal(Cid, (string?)JsonNode.Parse(await api.Http.GetStringAsync($"/api/v1/pins/{Cid}"))!["cid"]);
        Assert.Equal(Cid, (await api.Client.CallAsync<Pin>(new GetPinRequest { Cid = Cid }, default)).Cid);
        Assert.Equal("1.1.6", await api.Client.VersionAsync(default));
    }

    [Fact]
    public async Task Tls_gives_http2_to_grpc_and_http1_to_clients_that_offer_both()
    {
        using var certificate = new TestCertificate();
        await using var api = await StartAsync(options => options with { Tls = certificate.Paths });
        var address = $"https://{api.Server.Endpoint}";
        using var channel = GrpcChannel.ForAddress(address, new() { HttpHandler = certificate.CreateHandler(), DisposeHttpClient = true });
        using var http = new HttpClient(certificate.CreateHandler()) { DefaultRequestVersion = HttpVersion.Version20 };

        Assert.Equal(Cid, (await new PinService.PinServiceClient(channel).GetPinAsync(new() { Cid = Cid })).Cid);
        Assert.Equal(HttpVersion.Version11, (await http.GetAsync($"{address}/version")).EnsureSuccessStatusCode().Version);
    }

    [Fact]
    public async Task An_error_has_the_same_code_and_details_in_grpc_and_json()
    {
        await using var api = await StartAsync();

        var error = await FailAsync(new PinService.PinServiceClient(api.Channel).GetPinAsync(new() { Cid = "x" }));
        var response = await api.Http.GetAsync("/api/v1/pins/x");
        var json = JsonNode.Parse(await response.Content.ReadAsStringAsync())!;
        var ctl = await Assert.ThrowsAsync<ClusterApiException>(() => api.Client.CallAsync<Pin>(new GetPinRequest { Cid = "x" }, default));

        var status = Google.Rpc.Status.Parser.ParseFrom(error.Trailers.GetValueBytes(ApiStatus.DetailsTrailer));
        Assert.Equal((StatusCode.InvalidArgument, "cid"), (error.StatusCode, status.GetDetail<BadRequest>().FieldViolations[0].Field));
        Assert.Equal((HttpStatusCode.BadRequest, "INVALID_ARGUMENT"), (response.StatusCode, (string?)json["status"]));
        Assert.Equal("cid", (string?)json["details"]![1]!["fieldViolations"]![0]!["field"]);
        Assert.Equal((400, error.Status.Detail), (ctl.Error.Code, ctl.Message));
    }

    [Fact]
    public void The_message_of_a_refusal_keeps_its_punctuation() =>
        Assert.Equal("denied: a, b/c? 5%25 %C3%BC%0D%0A", PublicApiErrors.EncodeMessage("denied: a, b/c? 5% ü\r\n"));

    [Fact]
    public async Task All_but_health_needs_the_credentials_of_the_rest_api()
    {
        await using var api = await StartAsync(options => options with { Credentials = new Dictionary<string, string> { ["a"] = "b" } });
        var pins = new PinService.PinServiceClient(api.Channel);

        Assert.Equal(StatusCode.Unauthenticated, (await FailAsync(pins.GetPinAsync(new() { Cid = Cid }))).StatusCode);
        Assert.Equal(HttpStatusCode.Unauthorized, (await api.Http.GetAsync($"/api/v1/pins/{Cid}")).StatusCode);
        Assert.Equal("a", (await pins.GetPinAsync(new() { Cid = Cid }, [new("authorization", "Basic YTpi")])).Name);
        var health = await new Health.HealthClient(api.Channel).CheckAsync(new() { Service = PinService.Descriptor.FullName });
        Assert.Equal(HealthCheckResponse.Types.ServingStatus.Serving, health.Status);
    }

    [Fact]
    public async Task Reflection_lists_the_services_and_its_stream_ends_at_a_shutdown()
    {
        await using var api = await StartAsync();
        using var call = new ServerReflection.ServerReflectionClient(api.Channel).ServerReflectionInfo();

        await call.RequestStream.WriteAsync(new() { ListServices = "" });
        Assert.True(await call.ResponseStream.MoveNext());
        Assert.Contains(PinService.Descriptor.FullName, call.ResponseStream.Current.ListServicesResponse.Service.Select(s => s.Name));
        await call.RequestStream.WriteAsync(new() { FileContainingSymbol = ErrorInfo.Descriptor.FullName });
        Assert.True(await call.ResponseStream.MoveNext());
        Assert.NotNull(call.ResponseStream.Current.FileDescriptorResponse);
        api.Lifetime.StopApplication();
        Assert.Equal(StatusCode.Unavailable, (await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext())).StatusCode);
    }

    [Fact]
    public async Task The_internal_services_are_not_served()
    {
        await using var api = await StartAsync();

        var error = await FailAsync(new Contracts.V1.Cluster.ClusterClient(api.Channel).IdAsync(new()));

        Assert.Equal(StatusCode.Unimplemented, error.StatusCode);
    }

    private static Task<RpcException> FailAsync<T>(AsyncUnaryCall<T> call) => Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync);

    private static Task<PublicApiFixture> StartAsync(Func<ApiServerOptions, ApiServerOptions>? change = null)
    {
        var service = new ApiService(PinService.Descriptor, binder => PinService.BindService(binder, new FakePins()));
        return PublicApiFixture.StartAsync([service], change);
    }

    private sealed class FakePins : PinService.PinServiceBase
    {
        public override Task<Pin> GetPin(GetPinRequest request, ServerCallContext context) => Task.FromResult(new Pin
        {
            Cid = ApiFields.FormatCid(ApiFields.ParseCid(request.Cid, "cid")),
            Name = context.GetRequest().User ?? "",
        });
    }
}
