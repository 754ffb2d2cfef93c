using System.Text.Json.Nodes;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.PublicApi.Relay;
using Cluster.Hosting;
using Cluster.Hosting.Clients;
using Cluster.Hosting.PublicApi;
using Cluster.RestClient;
using Cluster.Testing.Services;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Gateway.Tests.PublicApi;

public sealed class ErrorInfoTests
{
    [Theory]
    [InlineData(ErrorCause.QuotaExceeded, "reworded", "QUOTA_EXCEEDED")]
    [InlineData(ErrorCause.Unspecified, "quota exceeded: says an older consensus", "QUOTA_EXCEEDED")]
    [InlineData(ErrorCause.Unspecified, "something else", "PERMISSION_DENIED")]
    public async Task The_cause_reaches_the_clients_of_gRPC_and_JSON_beside_the_unchanged_text(ErrorCause cause, string text, string reason)
    {
        var sites = new FailingSites(new Status(StatusCode.PermissionDenied, text).ToException(cause));
        await using var consensus = await GrpcTestServer.StartAsync(sites);
        using var channels = new ServiceChannels(new ServiceEndpoints(Path.GetTempPath(), _ => "http://" + consensus.Channel.Target), null);
        var relay = new MethodRelay(new ServiceClients(channels, null!, TimeProvider.System, NullLogger.Instance));
        await using var api = await PublicApiFixture.StartAsync([relay.CreateService(SiteService.Descriptor)]);

        var client = new SiteService.SiteServiceClient(api.Channel);
        var error = await Assert.ThrowsAsync<RpcException>(() => client.ListSitesAsync(new()).ResponseAsync);
        var status = Google.Rpc.Status.Parser.ParseFrom(error.Trailers.GetValueBytes(ApiStatus.DetailsTrailer));
        Assert.Equal((text, reason), (status.Message, status.Details[0].Unpack<Google.Rpc.ErrorInfo>().Reason));

        using var response = await api.Http.GetAsync("/api/v1/sites");
        var json = JsonNode.Parse(await response.Content.ReadAsStringAsync())!;
        Assert.Equal((403, text, reason), ((int)response.StatusCode, (string?)json["message"], (string?)json["details"]![0]!["reason"]));

        var failure = await Assert.ThrowsAsync<ClusterApiException>(
            () => api.Client.CallAsync<ListSitesResponse>(new ListSitesRequest(), CancellationToken.None));
        Assert.Equal(ErrorCauses.Parse(reason), failure.Cause);
    }

    private sealed class FailingSites(RpcException error) : SiteService.SiteServiceBase
    {
        public override Task<ListSitesResponse> ListSites(ListSitesRequest request, ServerCallContext context) => throw error;
    }
}
