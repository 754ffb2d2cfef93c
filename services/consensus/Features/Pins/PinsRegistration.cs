using Cluster.Hosting;

namespace Cluster.Consensus.Pins;

/// <summary>Adds the public methods for pins, which combine pinning, searching and statuses.</summary>
internal static class PinsRegistration
{
    public static void AddPins(this IServiceCollection services)
    {
        services.AddSingleton<PinWritePlanner>();
        services.AddSingleton<PinBatchRunner>();
        services.AddSingleton<PinSizeReader>();
        services.AddGrpcService<PinApiService>();
    }
}
