using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Tests.Placement;
using Cluster.Model;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Consensus.Tests.Pinning;

/// <summary>A majority that has the local time, and responds unless the test says otherwise.</summary>
internal sealed class FakeMajority(TimeProvider timeProvider) : IExpiryClock
{
    public bool Responds { get; set; } = true;

    /// <summary>The number of times that it was asked.</summary>
    public int Questions { get; private set; }

    /// <summary>Creates a gate whose majority always responds, for a peer that has only the replication.</summary>
    public static RemovalGate CreateGate(IConsensus consensus) =>
        new(consensus, new FakeMajority(TimeProvider.System), new FakeCopies(consensus.State), TimeProvider.System, NullLogger.Instance);

    public Task<GoTime?> GetAgreedTimeAsync(CancellationToken cancellationToken)
    {
        Questions++;
        return Task.FromResult<GoTime?>(Responds ? GoTime.Now(timeProvider) : null);
    }
}
