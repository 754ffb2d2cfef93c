using Cluster.Consensus.Census;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Sites;
using Cluster.Pinset.SystemRecords;
using Libp2p;

namespace Cluster.Consensus.Deltas;

/// <summary>Proves a version like a delta that has left out all blocks. Thread-safe.</summary>
internal sealed class VersionProver(
    IConsensus consensus, ICopyCensus census, ICopyProver prover, ICopyConfirmer confirmer, ClusterOptions options,
    TimeProvider timeProvider) : IVersionProver
{
    /// <summary>The time for which a proof is awaited although no holder hashes a byte.</summary>
    public static readonly TimeSpan ProofTimeout = TimeSpan.FromSeconds(45);

    /// <inheritdoc/>
    public async Task<string?> ProveAsync(SiteVersion version, CancellationToken cancellationToken)
    {
        var rule = new ProofRule(GetMinCopies(version), HasAllBlocks: false, new TrustPolicy(consensus, options).CountsCopiesOf);
        var pin = consensus.State.Find(version.Cid);
        PeerId[] holders = [.. (await consensus.PeersAsync(cancellationToken)).Where(peer => pin?.IsRemoteFor(peer) == false)];
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var proving = new UploadProof(version.Cid, rule, census, prover, timeProvider).WaitAsync(ended.Token);
        var stalled = WaitForStandstillAsync(holders, ended.Token);
        await Task.WhenAny(proving, stalled);
        await ended.CancelAsync();
        await Task.WhenAll(proving, stalled)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (stalled.IsCompletedSuccessfully && !proving.IsCompletedSuccessfully)
            return $"the holders have not finished hashing this version, so it may be damaged: see 'status {version.Cid}' later";
        return await proving is { } error ? throw error : null;
    }

    private async Task WaitForStandstillAsync(PeerId[] holders, CancellationToken cancellationToken)
    {
        long before, hashed = await confirmer.ReadHashedBytesAsync(holders, cancellationToken);
        do
        {
            await Task.Delay(ProofTimeout, timeProvider, cancellationToken);
            (before, hashed) = (hashed, await confirmer.ReadHashedBytesAsync(holders, cancellationToken));
        }
        while (hashed > before);
    }

    private int GetMinCopies(SiteVersion version)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        return Math.Max(1, snapshot.Requests.FindRequest(version.Id)?.Replication.Minimum ?? 0);
    }
}
