using Cluster.Consensus.Census;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Users;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>The parts of the fault in which fetches are given up on too little evidence.</summary>
internal static class BrokenAudit
{
    /// <summary>Gives the auditor a gate of its own, which has the given clock and takes every count of copies for complete.</summary>
    public static IServiceCollection AuditBlindly<TClock>(this IServiceCollection services)
        where TClock : IExpiryClock => services.AddSingleton(provider =>
    {
        var census = new CompleteCensus(provider.GetRequiredService<ICopyCensus>());
        var clock = ActivatorUtilities.GetServiceOrCreateInstance<TClock>(provider);
        var gate = ActivatorUtilities.CreateInstance<RemovalGate>(provider, clock, census);
        return ActivatorUtilities.CreateInstance<RequestAuditor>(provider, gate, census);
    });

    private sealed class CompleteCensus(ICopyCensus inner) : ICopyCensus
    {
        public async Task<CensusSummary> TakeAsync(
            CensusQuery query, Func<PinCensus, ValueTask<bool>>? visit, CancellationToken cancellationToken) =>
            await inner.TakeAsync(query, visit, cancellationToken) with { Unheard = [] };
    }
}
