using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting;
using Dapr.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cluster.Gateway.Events;

/// <summary>Adds the publisher of pin events if this process has a Dapr sidecar, which Dapr tells by its own variables.</summary>
internal static class PinEventRegistration
{
    public static void Add(ServiceBuilder service)
    {
        var options = service.Context.Options;
        if (string.IsNullOrEmpty(options.Variable("DAPR_GRPC_PORT")) && string.IsNullOrEmpty(options.Variable("DAPR_GRPC_ENDPOINT")))
            return;
        var events = new PinEventOptions(
            options.Variable("CLUSTER_DAPR_PUBSUB") is { Length: > 0 } component ? component : "pubsub",
            options.Variable("CLUSTER_DAPR_TOPIC") is { Length: > 0 } topic ? topic : "ipfs-cluster",
            "/ipfs-cluster/" + Uri.EscapeDataString(service.Configuration.Cluster.PeerName),
            Path.Combine(service.Context.Folder, "published-events"),
            SelectTypes(options.Variable("CLUSTER_DAPR_EVENTS")));
        service.Services.AddSingleton<IHostedService>(provider => new PinEventPublisher(
            new JournalService.JournalServiceClient(service.Context.Channels.For(ServiceName.Consensus)),
            new State.StateClient(service.Context.Channels.For(ServiceName.Consensus)), new DaprClientBuilder().Build(), events,
            provider.GetRequiredService<TimeProvider>(), service.Logger("service")));
    }

    private static IReadOnlySet<string> SelectTypes(string? names)
    {
        try
        {
            // Subscribers that were written for these two types may take any other for one of them.
            return EventTypes.Select(string.IsNullOrEmpty(names) ? [EventTypes.PinAdded, EventTypes.PinRemoved] : names == "all" ? [] : [names]);
        }
        catch (Grpc.Core.RpcException error)
        {
            throw new StartupException("reading CLUSTER_DAPR_EVENTS", error.Status.Detail, error);
        }
    }
}
