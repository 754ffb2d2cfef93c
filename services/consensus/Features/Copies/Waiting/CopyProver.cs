using Cluster.Consensus.Census;
using Cluster.Consensus.PeerCalls;
using Cluster.Contracts;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Proves a copy with a scrub, so that its holder also records the damage that it finds, and heals it. Thread-safe.</summary>
internal sealed class CopyProver(IPeerCalls calls) : ICopyProver
{
    private const string Hashing = "it is hashing its copy";
    private const string TooOld = "it runs IPFS Cluster v1.1.6, which cannot hash its copy; upgrade it, or add an upgraded holder";

    private static readonly long MaxUnixMillis = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    /// <inheritdoc/>
    public async Task<CopyProof> CheckAsync(
        PeerCopy copy, Cid root, V1.RunSources? sources, CopyProof? earlier, CancellationToken cancellationToken)
    {
        var proof = earlier ?? new(ProofStage.Waiting);
        var isAnswered = proof.IsAnsweredBy(copy);
        if (isAnswered && copy.State == CopyState.Good)
            return proof with { Stage = ProofStage.Proven };

        // A check ends without a result if the tracker has restarted, or has pinned the root again meanwhile.
        var starts = !isAnswered && (proof.Requested is null || proof.HasEnded || proof.Requested.Since != copy.Since);
        var request = new V1.ScrubRequest { Cid = root.ToByteString(), Start = starts, Sources = sources, ForUpload = true };
        var result = await calls.CallAsync(copy.Peer, ScrubHandler.Method, request, cancellationToken);
        proof = proof with { CannotHash = result.Error?.Kind == PeerFailure.Unsupported };
        if (proof.CannotHash)
            return proof with { Stage = ProofStage.Failed, Reason = TooOld };
        if (result.Value is not { Error.Length: 0 } scrub)
            return proof with { Stage = ProofStage.Failed, Reason = result.Error?.Message ?? result.Value!.Error };
        if (starts)
        {
            var queuedAt = DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(scrub.QueuedUnixMillis, 0, MaxUnixMillis));
            return new(ProofStage.Working, Hashing) { Requested = copy, RequestedAt = queuedAt };
        }

        if (scrub.Proven && copy.State == CopyState.Good)
            return proof with { Stage = ProofStage.Proven };
        return isAnswered && scrub.Damaged > 0
            ? proof with { Stage = scrub.Remaining > 0 ? ProofStage.Healing : ProofStage.Damaged, Reason = scrub.Damage }
            : proof with { Stage = ProofStage.Working, Reason = Hashing, HasEnded = scrub.Remaining == 0 };
    }
}
