using Cluster.Contracts.V1;
using Cluster.Gateway.Access;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Gateway.Rest;
using Cluster.Gateway.WebConsole;
using Cluster.Hosting;
using Cluster.Hosting.Batching;
using Cluster.IpfsUploads;
using Microsoft.Extensions.Hosting;

namespace Cluster.Gateway;

/// <summary>The REST API of the peer from start to stop. Not there when the configuration has no section for it.</summary>
internal sealed class RestApiHostedService(ServiceContext context, ServiceClients peer, KeyRing keys, PublicApi.PublicApiRouter publicApi, TimeProvider time) : IHostedService, IAsyncDisposable
{
    private ApiServer? face;

    /// <summary>The server, once it is started.</summary>
    public ApiServer? Server => face;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        if (!context.Configuration.RunsRestApi) return;
        Model.Configuration.RestApiSection section = context.Configuration.RestApi;
        try
        {
            ApiServerOptions options = await ApiServerOptionsFactory.FromAsync(section, context, new RestErrors(), cancellationToken);
            options = options with { Extension = publicApi, Hosts = section.Console.Hosts };
            if (section.Console.Enabled) options = options with { FindPage = ConsoleEndpoints.FromResources().Find };
            AccessLog log = section.HttpLogPath.Length > 0 ? new AccessLog(section.HttpLogPath, context.Logger("restapilog"), time) : new AccessLog(context.Logger("restapilog"), time);
            var api = new RestApi(peer, context.Loggers);
            face = new ApiServer(options with { Keys = keys }, new Router(api.Routes), log, context.Loggers, time);
            await face.StartAsync(cancellationToken);
            if (section.Console.Enabled && face.Url is { } url) ConsoleLog.Serving(context.Logger("restapi"), ConsoleEndpoints.GetUrl(url));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or System.Security.Cryptography.CryptographicException or InvalidOperationException)
        {
            throw new StartupException("creating REST API component", error.Message, error);
        }
    }

    public Task StopAsync(CancellationToken cancellationToken) => face?.StopAsync(cancellationToken) ?? Task.CompletedTask;

    public ValueTask DisposeAsync() => face?.DisposeAsync() ?? ValueTask.CompletedTask;
}

/// <summary>Hot calls to consensus over one duplex stream of batches.</summary>
internal sealed class BatchedClusterClient : IBatchedClusterClient, IAsyncDisposable
{
    private readonly BatchingClient<Call, CallBatch, CallResult, CallResultBatch> caller;

    public BatchedClusterClient(Contracts.V1.Cluster.ClusterClient cluster) =>
        caller = new BatchingClient<Call, CallBatch, CallResult, CallResultBatch>(options => cluster.Calls(options), BatchAdapters.Cluster);

    public async ValueTask<CallResult> CallAsync(Call call, CancellationToken cancellation) => await caller.CallAsync(call, cancellation);

    public ValueTask DisposeAsync() => caller.DisposeAsync();
}

/// <summary>Makes the clients of the other services.</summary>
internal static class GatewayRegistration
{
    public static ServiceClients Create(ServiceContext context, TimeProvider time, BatchedClusterClient calls) => new(
        context.Channels,
        calls,
        time,
        context.Logger("restapi"))
    {
        AddRequiresMinimum = context.Configuration.Replicas.AddRequiresMinimum,
        LocalIpfs = LocalIpfsDaemon.Create(context, time, context.Logger("adder")),
    };
}
