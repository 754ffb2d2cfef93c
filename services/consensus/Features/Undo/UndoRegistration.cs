using Cluster.Consensus.PeerCalls;
using Cluster.Hosting;
using Cluster.Hosting.Workers;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Undo;

/// <summary>Adds the listing, restoring and purging of removed pins.</summary>
internal static class UndoRegistration
{
    public static void AddUndo(this IServiceCollection services)
    {
        services.AddServiceClient(ServiceName.Tracker, static channel => new V1.GraceService.GraceServiceClient(channel));
        services.AddSingleton<RemovedPinReader>();
        services.AddSingleton<PinRestorer>();
        services.AddSingleton<Func<RestoreConfirmer>>(
            static provider => () => ActivatorUtilities.CreateInstance<RestoreConfirmer>(provider));
        services.AddSingleton<PinPurger>();
        services.AddPeerHandler(PinPurger.Method, static provider => provider.GetRequiredService<PinPurger>().HandleAsync);
        services.AddWorker<HistoryTrimWorker>();
        services.AddSingleton<UndoRequests>();
        services.AddGrpcService<RemovedPinApiService>();
    }
}
