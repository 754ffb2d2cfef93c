using Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Figures;

/// <summary>Builds the overview at most once a second, for the API and the metrics together. Thread-safe.</summary>
internal sealed class SharedOverview(OverviewBuilder builder, ApiSteps steps, TimeProvider timeProvider, IHostApplicationLifetime lifetime)
{
    private readonly SharedResult<Overview> _overview =
        new(() => steps.RunSharedAsync("GetOverview", builder.BuildAsync, lifetime.ApplicationStopping), 0, timeProvider);

    /// <summary>Returns the current overview, which the caller must not change.</summary>
    public Task<Overview> GetAsync(CancellationToken cancellationToken) => _overview.GetAsync(cancellationToken);
}
