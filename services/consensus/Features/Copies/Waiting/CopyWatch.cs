using Cluster.Consensus.Census;
using Cluster.Contracts;
using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Copies;

/// <summary>Follows the recorded holders of one root until its <see cref="CopyRule"/> has a result. For one use.</summary>
internal sealed class CopyWatch(CopyGoal goal, ICopyProver prover, Func<PeerId, string> describe, TimeProvider timeProvider)
{
    private const int MaxNamedPeers = 5;

    private static readonly TimeSpan LagTimeout = TimeSpan.FromSeconds(15);

    private readonly CopyRule _rule = goal.Rule;
    private readonly Dictionary<PeerId, int> _firstAttempts = [];
    private Dictionary<PeerId, CopyProof> _proofs = [];
    private long _polledAt = timeProvider.GetTimestamp();
    private long? _reachedAt;
    private TimeSpan _idle;
    private TimeSpan _candidatesIdle;

    /// <summary>Whether two of the rule's candidates had a copy at the end of the wait.</summary>
    public bool HasSecondCopy => _rule.HasSecondCopy(_proofs);

    /// <summary>Whether the holders that have not failed are enough, so that a silent one need not be asked again.</summary>
    public bool HasEnoughHolders => _proofs.Values.Count(static proof => proof.Stage != ProofStage.Failed)
        >= Math.Max(_rule.Required, Math.Min(_rule.Candidates.Count, SecondCopies.Promised));

    /// <summary>A pin of an upload that has left blocks out probably lacks one if it has failed once.</summary>
    private int MaxAttempts => _rule.HasAllBlocks ? 3 : 1;

    /// <summary>
    /// Returns true once the root has its required copies and a possible second one, and the other receivers have had some time too.
    /// </summary>
    /// <param name="counted">The latest census of the root; null if it is not in the pinset.</param>
    /// <param name="draining">The peers whose copies never count, so that the wait is for those that replace them.</param>
    /// <param name="cancellationToken">Cancels the calls, but not the hashing.</param>
    /// <exception cref="ClusterException">The goal cannot be met.</exception>
    public async Task<bool> ObserveAsync(PinCensus? counted, IReadOnlyList<PeerId> draining, CancellationToken cancellationToken)
    {
        var copies = ListCopies(counted);
        var proofs = await Task.WhenAll(copies.Select(copy => JudgeAsync(copy, draining, cancellationToken)));
        _proofs = copies.Select(static copy => copy.Peer).Zip(proofs).ToDictionary();

        // A receiver has its copy from the upload, even if its tracker does not know that yet.
        foreach (var receiver in goal.Evidence == ProofKind.Pinned && counted is not null ? _rule.Receivers : [])
            _proofs[receiver] = new(ProofStage.Proven);
        CountIdleTime();

        var verdict = _rule.Decide(_proofs, _idle);
        if (verdict == ProofVerdict.TooFewCopies && await TrySubstituteAsync(draining, cancellationToken))
            return false;
        if (verdict is ProofVerdict.Damaged or ProofVerdict.TooFewCopies)
            throw CreateError(verdict);
        return verdict == ProofVerdict.Acknowledge && !_rule.AwaitsSecondCopy(_proofs, _candidatesIdle)
            && (!_rule.Receivers.Any(IsLagging) || timeProvider.GetElapsedTime(_reachedAt ??= _polledAt) >= LagTimeout);
    }

    private static bool IsBusy(CopyProof proof) => proof.Stage is ProofStage.Working or ProofStage.Healing;

    private bool IsLagging(PeerId peer) =>
        _proofs.TryGetValue(peer, out var proof) && (IsBusy(proof) || (proof.Stage == ProofStage.Waiting && !_rule.HasAllBlocks));

    /// <summary>Only a recursive pin can be hashed. Under its record, the census reports a direct pin in Kubo as waiting.</summary>
    private List<PeerCopy> ListCopies(PinCensus? counted) =>
        counted is not null && (goal.Evidence == ProofKind.Pinned || counted.Pin is { Type: PinType.Data, MaxDepth: PinDepth.Recursive })
            ? [.. counted.Copies.Where(copy => !counted.Pin.IsRemoteFor(copy.Peer))]
            : [];

    private void CountIdleTime()
    {
        var elapsed = timeProvider.GetElapsedTime(_polledAt);
        _polledAt = timeProvider.GetTimestamp();
        if (_rule.IsIdle(_proofs))
            _idle += elapsed;
        if (!_rule.IsCandidateBusy(_proofs))
            _candidatesIdle += elapsed;
    }

    private async Task<CopyProof> JudgeAsync(PeerCopy copy, IReadOnlyList<PeerId> draining, CancellationToken cancellationToken)
    {
        if (draining.Contains(copy.Peer))
            return new(ProofStage.Waiting, "it is being drained");
        var mustHash = goal.Evidence == ProofKind.Hashed || goal.Supplied?.Contains(copy.Peer) == false;
        if (mustHash && copy.State is CopyState.Good or CopyState.Damaged)
            return await prover.CheckAsync(copy, goal.Root, goal.Sources, _proofs.GetValueOrDefault(copy.Peer), cancellationToken);
        if (copy.State == CopyState.Good)
            return new(ProofStage.Proven);
        if (copy.State is not (CopyState.Waiting or CopyState.Unknown))
            return new(ProofStage.Failed, copy.Error);
        if (copy.Fetch is not null)
            _firstAttempts.TryAdd(copy.Peer, copy.Attempts);

        // A tracker can begin its next attempt before its error is polled.
        if (_firstAttempts.TryGetValue(copy.Peer, out var first) && copy.Attempts - first >= MaxAttempts)
            return new(ProofStage.Failed, $"it is at attempt {copy.Attempts} of its pin");
        return copy.Fetch is null
            ? new(ProofStage.Waiting, "it has not started to pin") { IsQueued = copy.IsQueued }
            : new(ProofStage.Working, "it is pinning");
    }

    private async Task<bool> TrySubstituteAsync(IReadOnlyList<PeerId> draining, CancellationToken cancellationToken)
    {
        // Without a whole copy to fetch from, every substitute would fail in its turn. A drain chooses the replacements itself.
        var sources = _proofs.Where(static each => each.Value is { Stage: ProofStage.Proven } or { CannotHash: true })
            .Select(static each => each.Key).Union(_rule.HasAllBlocks ? _rule.Receivers : []).ToList();
        var failed = _proofs.Keys.Except(sources).Except(draining).ToList();
        if (goal.SubstituteAsync is null || sources.Count == 0 || failed.Count == 0)
            return false;
        if (!await goal.SubstituteAsync(failed, cancellationToken))
            return false;
        _idle = TimeSpan.Zero;
        _polledAt = timeProvider.GetTimestamp();
        return true;
    }

    private ClusterException CreateError(ProofVerdict verdict)
    {
        var root = goal.Root;
        var unproven = _proofs.Where(static proof => proof.Value.Stage != ProofStage.Proven).ToList();
        var reasons = string.Join(
            "; ", unproven.Take(MaxNamedPeers).Select(proof => $"{describe(proof.Key)}: {proof.Value.Reason.ReplaceLineEndings(" ")}"));
        if (verdict == ProofVerdict.Damaged)
        {
            var damage = $"the stored copy of {root} is damaged, and is not fully healed: {reasons}. Add all of it once more to heal it";
            return new(ClusterErrorKind.Internal, ErrorCause.CopyNotHealed, damage);
        }

        var text = _proofs.Count == 0 ? $"{root} was unpinned before it had its copies"
            : unproven.Count == 0 && _proofs.Count >= _rule.Required ? $"only untrusted peers hold {root}: send all of it"
            : $"stored {_proofs.Count - unproven.Count} of {_rule.Required} copies of {root}, which stays in the pinset; {reasons}";
        return new(ClusterErrorKind.Internal, ErrorCause.TooFewCopies, text);
    }
}
