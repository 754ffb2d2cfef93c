using Cluster.Consensus.PeerCalls;
using Cluster.Hosting;

namespace Cluster.Consensus.Handover;

/// <summary>Adds the handing over of one user's pins, folders and sites to another.</summary>
internal static class HandoverRegistration
{
    public static void AddHandover(this IServiceCollection services)
    {
        services.AddSingleton<NameChecker>();
        services.AddSingleton<OwnerChanger>();
        services.AddSingleton<HandoverTurn>();
        services.AddPeerHandler(HandoverTurn.Method, static provider => provider.GetRequiredService<HandoverTurn>().HandleAsync);
        services.AddSingleton<HandoverAdministration>();
        services.AddGrpcService<HandoverApiService>();
    }
}
