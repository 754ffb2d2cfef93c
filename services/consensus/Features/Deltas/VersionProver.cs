using Cluster.Consensus.Census;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Sites;
using Cluster.Hosting.Workers;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Deltas;

/// <summary>Proves a version like a delta that has left out all blocks. Thread-safe.</summary>
internal sealed class VersionProver(
    IConsensus consensus, ICopyCensus census, ICopyProver prover, ClusterOptions options, TimeProvider timeProvider) : IVersionProver
{
    /// <summary>The gateway gives the whole call a minute.</summary>
    public static readonly TimeSpan ProofTimeout = TimeSpan.FromSeconds(45);

    /// <inheritdoc/>
    public async Task<string?> ProveAsync(SiteVersion version, CancellationToken cancellationToken)
    {
        var rule = new ProofRule(GetMinCopies(version), HasAllBlocks: false, new TrustPolicy(consensus, options).CountsCopiesOf);
        using var deadline = new Deadline(ProofTimeout, timeProvider, cancellationToken);
        try
        {
            var proof = new UploadProof(version.Cid, rule, census, prover, timeProvider);
            return await proof.WaitAsync(deadline.Token) is { } error ? throw error : null;
        }
        catch (OperationCanceledException) when (deadline.HasExpired)
        {
            return $"the holders have not finished hashing this version, so it may be damaged: see 'status {version.Cid}' later";
        }
    }

    private int GetMinCopies(SiteVersion version)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        return Math.Max(1, snapshot.Requests.FindRequest(version.Id)?.Replication.Minimum ?? 0);
    }
}
