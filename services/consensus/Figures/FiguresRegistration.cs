using Cluster.Hosting;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Figures;

/// <summary>Adds both sides of the figures of peers.</summary>
internal static class FiguresRegistration
{
    /// <summary>Call before the libp2p host listens: a peer without the protocol counts as v1.1.6.</summary>
    public static void AddFigures(this ServiceBuilder service)
    {
        service.Services.AddSingleton(new V1.Tracker.TrackerClient(service.Context.Channels.For(ServiceName.Tracker)));
        service.Services.AddSingleton<TrackerCountsProtocol>();
        service.Services.AddHostedService(provider => provider.GetRequiredService<TrackerCountsProtocol>());
        service.Services.AddSingleton<PeerFiguresReader>();
        service.MapGrpc<FiguresApiService>();
    }
}
