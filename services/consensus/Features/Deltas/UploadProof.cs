using Cluster.Consensus.Census;
using Cluster.Consensus.Pinning;
using Cluster.Contracts;
using Ipld;
using Libp2p;
using Retries;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Deltas;

/// <summary>Follows the recorded holders of one uploaded root until the <see cref="ProofRule"/> has a result. For one use.</summary>
internal sealed class UploadProof(Cid root, ProofRule rule, ICopyCensus census, ICopyProver prover, TimeProvider timeProvider)
{
    private const int MaxNamedPeers = 5;

    private static readonly Backoff Polls = new(TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(1), Factor: 1.25);
    private static readonly TimeSpan LagTimeout = TimeSpan.FromSeconds(15);

    private readonly Dictionary<PeerId, int> _firstAttempts = [];
    private Dictionary<PeerId, CopyProof> _proofs = [];
    private PeerId[] _silent = [];

    /// <summary>The base and the pieces that the holders have been hashing during the upload; null if they have not.</summary>
    public V1.RunSources? Sources { get; init; }

    /// <summary>The peers that are being drained. Their copies never count, so the upload waits for the peers that replace them.</summary>
    public IReadOnlyList<PeerId> Draining { get; init; } = [];

    /// <summary>Whether two of the rule's candidates had a copy at the end of the wait.</summary>
    public bool HasSecondCopy => rule.HasSecondCopy(_proofs);

    /// <summary>Waits for the required copies and a possible second one, and a little longer for the other receivers.</summary>
    /// <returns>The error for the sender; null if the upload is acknowledged.</returns>
    public async Task<ClusterException?> WaitAsync(CancellationToken cancellationToken)
    {
        var (idle, polledAt) = (TimeSpan.Zero, timeProvider.GetTimestamp());
        var candidatesIdle = TimeSpan.Zero;
        long? reachedAt = null;
        for (var interval = Polls.First; ; interval = Polls.Next(interval))
        {
            await PollAsync(cancellationToken);
            if (rule.IsIdle(_proofs))
                idle += timeProvider.GetElapsedTime(polledAt);
            if (!rule.IsCandidateBusy(_proofs))
                candidatesIdle += timeProvider.GetElapsedTime(polledAt);
            polledAt = timeProvider.GetTimestamp();

            var verdict = rule.Decide(_proofs, idle);
            if (verdict is ProofVerdict.Damaged or ProofVerdict.TooFewCopies)
                return CreateError(verdict);
            if (verdict == ProofVerdict.Acknowledge && !rule.AwaitsSecondCopy(_proofs, candidatesIdle)
                && (!rule.Receivers.Any(IsLagging) || timeProvider.GetElapsedTime(reachedAt ??= polledAt) >= LagTimeout))
            {
                return null;
            }

            await Task.Delay(interval, timeProvider, cancellationToken);
        }
    }

    private static bool IsBusy(CopyProof proof) => proof.Stage is ProofStage.Working or ProofStage.Healing;

    private bool IsLagging(PeerId peer) =>
        _proofs.TryGetValue(peer, out var proof) && (IsBusy(proof) || (proof.Stage == ProofStage.Waiting && !rule.HasAllBlocks));

    private async Task PollAsync(CancellationToken cancellationToken)
    {
        List<PeerCopy> copies = [];
        var query = new CensusQuery { Cids = [root], StartsWithHolders = true, Silent = _silent, Expedite = true };
        var summary = await census.TakeAsync(query, Visit, cancellationToken);
        var proofs = await Task.WhenAll(copies.Select(copy => copy switch
        {
            _ when Draining.Contains(copy.Peer) => Task.FromResult(new CopyProof(ProofStage.Waiting, "it is being drained")),
            { State: CopyState.Good or CopyState.Damaged } =>
                prover.CheckAsync(copy, root, Sources, _proofs.GetValueOrDefault(copy.Peer), cancellationToken),
            _ => Task.FromResult(JudgeUnpinned(copy)),
        }));
        _proofs = copies.Select(static copy => copy.Peer).Zip(proofs).ToDictionary();

        // A peer that hangs would delay every round, so it is asked again only if the others are too few.
        var unreachable = summary.Peers.Where(static peer => peer.Presence == PeerPresence.Unreachable).Select(static peer => peer.Peer);
        var wanted = Math.Max(rule.Required, Math.Min(rule.Candidates.Count, SecondCopies.Promised));
        _silent = proofs.Count(static proof => proof.Stage != ProofStage.Failed) >= wanted ? [.. unreachable] : [];

        // The census reports a direct pin in the IPFS daemon as waiting if the record is recursive.
        ValueTask<bool> Visit(PinCensus counted)
        {
            copies.AddRange(counted.Copies.Where(copy => BaseRule.IsWhole(counted.Pin) && !counted.Pin.IsRemoteFor(copy.Peer)));
            return new(true);
        }
    }

    private CopyProof JudgeUnpinned(PeerCopy copy)
    {
        if (copy.State is not (CopyState.Waiting or CopyState.Unknown))
            return new(ProofStage.Failed, copy.Error);
        if (copy.Fetch is not null)
            _firstAttempts.TryAdd(copy.Peer, copy.Attempts);

        // A tracker can begin its next attempt before its error is polled. A pin that has failed once probably lacks a block.
        if (_firstAttempts.TryGetValue(copy.Peer, out var first) && copy.Attempts > first)
            return new(ProofStage.Failed, $"it is at attempt {copy.Attempts} of its pin");
        return copy.Fetch is null
            ? new(ProofStage.Waiting, "it has not started to pin") { IsQueued = copy.IsQueued }
            : new(ProofStage.Working, "it is pinning");
    }

    private ClusterException CreateError(ProofVerdict verdict)
    {
        var unproven = _proofs.Where(static proof => proof.Value.Stage != ProofStage.Proven).ToList();
        var reasons = string.Join(
            "; ", unproven.Take(MaxNamedPeers).Select(static proof => $"{proof.Key}: {proof.Value.Reason.ReplaceLineEndings(" ")}"));
        if (verdict == ProofVerdict.Damaged)
        {
            var damage = $"the stored copy of {root} is damaged, and is not fully healed: {reasons}. Add all of it once more to heal it";
            return new(ClusterErrorKind.Internal, ErrorCause.CopyNotHealed, damage);
        }

        var text = _proofs.Count == 0 ? $"{root} was unpinned before it had its copies"
            : unproven.Count == 0 && _proofs.Count >= rule.Required ? $"only untrusted peers hold {root}: send all of it"
            : $"stored {_proofs.Count - unproven.Count} of {rule.Required} copies of {root}, which stays in the pinset; {reasons}";
        return new(ClusterErrorKind.Internal, ErrorCause.TooFewCopies, text);
    }
}
