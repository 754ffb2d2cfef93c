using Cluster.Hosting;
using Cluster.Pinset;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Undo;

/// <summary>Adds the listing, restoring and purging of removed pins.</summary>
internal static class UndoRegistration
{
    /// <summary>Call before the libp2p host listens: a peer without the protocol counts as one that keeps nothing.</summary>
    public static void AddUndo(this ServiceBuilder service)
    {
        service.Services.AddSingleton(new V1.GraceService.GraceServiceClient(service.Context.Channels.For(ServiceName.Tracker)));
        service.Services.AddSingleton<RemovedPinReader>();
        service.Services.AddSingleton<PinRestorer>();
        service.Services.AddSingleton<PinPurger>();
        service.Services.AddHostedService(provider => provider.GetRequiredService<PinPurger>());
        service.Services.AddHostedService(provider => new HistoryTrimWorker(
            provider.GetRequiredService<PinStore>(), provider.GetRequiredService<TimeProvider>(), service.Logger("cluster")));
        service.MapGrpc<UndoApiService>();
    }
}
