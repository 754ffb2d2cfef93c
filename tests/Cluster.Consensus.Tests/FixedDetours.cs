using Cluster.Consensus.Census;

namespace Cluster.Consensus.Tests;

internal sealed class FixedDetours(params Detour[] detours) : IDetourSource
{
    public Task<Detour[]> ReadDetoursAsync(CancellationToken cancellationToken) => Task.FromResult(detours);
}
