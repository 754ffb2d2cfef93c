using Cluster.Contracts;
using Libp2p;

namespace Cluster.Consensus.Copies;

/// <summary>The next step of an upload whose root is committed.</summary>
internal enum ProofVerdict
{
    Wait,
    Acknowledge,

    /// <summary>Too many copies have damage, which only the sender's bytes can heal.</summary>
    Damaged,

    /// <summary>Too few holders make progress.</summary>
    TooFewCopies,
}

/// <summary>Decides from the proofs of the recorded holders whether an upload is acknowledged. No I/O.</summary>
/// <param name="Required">The copies that the acknowledgement promises.</param>
/// <param name="HasAllBlocks">Whether the upload has left nothing out, so that only damage speaks against its receivers' copies.</param>
/// <param name="IsBelieved">Returns whether a holder is trusted. The proofs of the others are never enough by themselves.</param>
internal sealed record CopyRule(int Required, bool HasAllBlocks, Func<PeerId, bool> IsBelieved)
{
    /// <summary>The recorded holders that have stored the sent blocks.</summary>
    public IReadOnlyList<PeerId> Receivers { get; init; } = [];

    /// <summary>The holders of which two should have a copy. Unlike with <see cref="Required"/>, fewer fail no upload.</summary>
    public IReadOnlyList<PeerId> Candidates { get; init; } = [];

    /// <summary>Returns whether two of the candidates have a copy.</summary>
    public bool HasSecondCopy(IReadOnlyDictionary<PeerId, CopyProof> proofs) =>
        Candidates.Count - ListMissing(proofs).Count() >= SecondCopies.Promised;

    /// <summary>Returns whether a candidate without a copy is working on one, or has it in its queue.</summary>
    public bool IsCandidateBusy(IReadOnlyDictionary<PeerId, CopyProof> proofs) =>
        ListMissing(proofs).Any(static proof => proof is { IsQueued: true } or { Stage: ProofStage.Working or ProofStage.Healing });

    /// <summary>Returns whether an upload that has its required copies waits for its second one.</summary>
    /// <param name="proofs">The progress of each holder.</param>
    /// <param name="idle">The time since the commit in which <see cref="IsCandidateBusy"/> did not hold.</param>
    public bool AwaitsSecondCopy(IReadOnlyDictionary<PeerId, CopyProof> proofs, TimeSpan idle) =>
        !HasSecondCopy(proofs) && Candidates.Count - ListMissing(proofs).Count(proof => proof switch
        {
            null or { CannotHash: true } => true,
            { Stage: ProofStage.Failed or ProofStage.Damaged } => idle >= CopyTimeouts.ErrorDelay,
            _ => idle >= CopyTimeouts.Idle,
        }) >= SecondCopies.Promised;

    /// <summary>Returns whether time that passes now counts as idle, because no holder works or has the pin in its queue.</summary>
    public bool IsIdle(IReadOnlyDictionary<PeerId, CopyProof> proofs)
    {
        // A queue can be long, so it is worth waiting for only if the upload depends on it.
        var awaitsQueue = proofs.Values.Any(static proof => proof.IsQueued) && !IsStored(proofs)
            && proofs.Values.Count(static proof => proof.Stage is not (ProofStage.Failed or ProofStage.Damaged)) >= Required;
        return !awaitsQueue && !proofs.Values.Any(static proof => proof.Stage is ProofStage.Working or ProofStage.Healing);
    }

    /// <summary>Returns the next step.</summary>
    /// <param name="proofs">The progress of each holder.</param>
    /// <param name="idle">The time since the commit in which <see cref="IsIdle"/> held.</param>
    public ProofVerdict Decide(IReadOnlyDictionary<PeerId, CopyProof> proofs, TimeSpan idle)
    {
        if (AreEnough(static stage => stage == ProofStage.Proven))
            return ProofVerdict.Acknowledge;

        // Without another holder, healing would search the IPFS network for blocks that the sender has at hand.
        var canHeal = proofs.Values.Any(static proof => proof.Stage is ProofStage.Proven or ProofStage.Working or ProofStage.Waiting);
        var isPossible = AreEnough(stage => stage != ProofStage.Failed && !IsLost(stage));
        var hasDamage = proofs.Values.Any(proof => IsLost(proof.Stage));
        var isStored = IsStored(proofs);
        if (proofs.Count > 0 && proofs.Values.All(static proof => proof.CannotHash))
            return isStored ? ProofVerdict.Acknowledge : ProofVerdict.TooFewCopies;
        if (idle < (isPossible && !isStored ? CopyTimeouts.Idle : CopyTimeouts.ErrorDelay) && (isPossible || !hasDamage))
            return ProofVerdict.Wait;
        return hasDamage ? ProofVerdict.Damaged : isStored ? ProofVerdict.Acknowledge : ProofVerdict.TooFewCopies;

        bool IsLost(ProofStage stage) => stage == ProofStage.Damaged || (stage == ProofStage.Healing && !canHeal);

        // A holder that is too old to hash counts with its pin, but only beside one that has hashed.
        bool AreEnough(Func<ProofStage, bool> counts) => proofs.Values.Count(proof => counts(proof.Stage) || proof.CannotHash) >= Required
            && proofs.Any(proof => counts(proof.Value.Stage) && (HasAllBlocks || IsBelieved(proof.Key)));
    }

    /// <summary>Lists the progress of each candidate whose copy does not count yet; null for one that is no holder.</summary>
    private IEnumerable<CopyProof?> ListMissing(IReadOnlyDictionary<PeerId, CopyProof> proofs)
    {
        foreach (var peer in Candidates)
        {
            var proof = proofs.GetValueOrDefault(peer);
            var isStored = HasAllBlocks && proof is not { Stage: ProofStage.Damaged or ProofStage.Healing }
                && (Receivers.Contains(peer) || proof is { CannotHash: true });
            if (!isStored && proof is not { Stage: ProofStage.Proven })
                yield return proof;
        }
    }

    private bool IsStored(IReadOnlyDictionary<PeerId, CopyProof> proofs)
    {
        // A holder that has received nothing may have an old, damaged copy. It needs a proof, unless it is too old to give one.
        var others = proofs.Where(static proof => proof.Value.Stage == ProofStage.Proven || proof.Value.CannotHash);
        var isUnpinned = proofs.Count == 0;
        return HasAllBlocks && (isUnpinned || Receivers.Union(others.Select(static proof => proof.Key)).Count() >= Required);
    }
}
