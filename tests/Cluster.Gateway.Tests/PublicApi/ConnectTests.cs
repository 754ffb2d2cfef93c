using System.Text.Json.Nodes;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.PublicApi;
using Cluster.Gateway.Tests.Http;
using Cluster.RestClient;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Gateway.Tests.PublicApi;

public sealed class ConnectTests
{
    [Fact]
    public async Task The_client_streams_both_ways()
    {
        await using var api = await StartAsync();
        var (requests, lines) = (AsyncEnumerable.Repeat(new RestoreContentRequest(), 3), new List<string>());

        var response = await api.Client.SendFramesAsync<RestoreContentRequest, RestoreContentResponse>(requests, default);
        var error = await Assert.ThrowsAsync<ClusterApiException>(async () =>
        {
            await foreach (var part in api.Client.ReadFramesAsync<ExportPinsetResponse>(new ExportPinsetRequest(), default))
                lines.Add(part.Lines.ToStringUtf8());
        });

        Assert.Equal(3, response.Results.Count);
        Assert.Equal(["a"], lines);
        Assert.Equal((404, "gone", ErrorCause.NotPinned), (error.Error.Code, error.Error.Message, error.Cause));
    }

    [Fact]
    public async Task A_response_has_the_bytes_of_the_protocol()
    {
        await using var api = await StartAsync();
        using var request = new ByteArrayContent(new byte[5]) { Headers = { ContentType = new("application/connect+proto") } };

        using var response = await api.Http.PostAsync("/api/v1/ipfscluster.api.v1.BackupService/ExportPinset", request);

        var body = await response.Content.ReadAsByteArrayAsync();
        var end = JsonNode.Parse(body.AsSpan(18))!;
        Assert.Equal("application/connect+proto", response.Content.Headers.ContentType?.MediaType);
        Assert.StartsWith("0000000000" + "00000000030A0161" + "02", Convert.ToHexString(body));
        Assert.Equal("not_found", end["error"]!["code"]!.ToString());
    }

    private static async Task<PublicApiFixture> StartAsync()
    {
        var service = new ApiService(BackupService.Descriptor, binder => BackupService.BindService(binder, new FakeBackups()));
        var lifetime = new ApplicationLifetime(NullLogger<ApplicationLifetime>.Instance);
        var router = new PublicApiRouter(() => [service], () => [], lifetime, TimeProvider.System, NullLogger.Instance);
        return new(await TestApiServer.StartAsync(options => options with { Extension = router }), router, lifetime);
    }

    private sealed class FakeBackups : BackupService.BackupServiceBase
    {
        public override async Task ExportPinset(
            ExportPinsetRequest request, IServerStreamWriter<ExportPinsetResponse> responseStream, ServerCallContext context)
        {
            await responseStream.WriteAsync(new());
            await responseStream.WriteAsync(new() { Lines = ByteString.CopyFromUtf8("a") });
            throw new Status(StatusCode.NotFound, "gone").ToException(ErrorCause.NotPinned);
        }

        public override async Task<RestoreContentResponse> RestoreContent(
            IAsyncStreamReader<RestoreContentRequest> requestStream, ServerCallContext context) =>
            new() { Results = { await requestStream.ReadAllAsync().Select(_ => new RestoreResult()).ToListAsync() } };
    }
}
