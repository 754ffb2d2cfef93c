using Cluster.Consensus.Replication;
using Cluster.Hosting.Workers;

namespace Cluster.Consensus.Census;

/// <summary>
/// Fetches the changes of the other peers for as long as a <see cref="FirstFetchProof"/> is valid on this holder. The write that drops the
/// earlier holder follows the proof. If its announcement is lost, the periodic broadcast could bring it only after the proof has expired,
/// and the tracker would then report a loss. Only <see cref="OnProof"/> is thread-safe.
/// </summary>
public sealed class ProofFollowUp(IConsensus consensus, TimeProvider timeProvider) : IWorker
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly Signal _proven = new();
    private long? _provenAt;

    /// <inheritdoc/>
    public string Name => "proof-follow-up";

    /// <summary>Notes that the local tracker has got a proof.</summary>
    public void OnProof() => _proven.Set();

    /// <inheritdoc/>
    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        if (_proven.TryReset())
            _provenAt = timeProvider.GetTimestamp();
        if (_provenAt is not { } time || timeProvider.GetElapsedTime(time) >= Contracts.CopyLimits.FirstFetchProofLife)
            return Pace.Idle;
        await consensus.CatchUpWithPeersAsync(cancellationToken);
        return Pace.After(Interval);
    }

    /// <inheritdoc/>
    public Task WaitAsync(CancellationToken cancellationToken) => _proven.WhenSet.WaitAsync(cancellationToken);
}
