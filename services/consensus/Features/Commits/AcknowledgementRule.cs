using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;

namespace Cluster.Consensus.Commits;

/// <summary>One root of an upload whose blocks have been sent.</summary>
/// <param name="Pin">The pin that was submitted.</param>
/// <param name="Promise">The copies that the caller has asked for.</param>
/// <param name="Pinned">The destinations that have pinned the blocks.</param>
/// <param name="Stored">The destinations that have only stored them, as older peers do.</param>
internal sealed record SentRoot(Pin Pin, CopyPromise Promise, IReadOnlyList<ByteString> Pinned, IReadOnlyList<ByteString> Stored)
{
    /// <summary>The destinations that were only too slow, and can fetch what they lack.</summary>
    public IReadOnlyList<ByteString> Dropped { get; init; } = [];

    /// <summary>Whether blocks were left out, so that no destination has a copy from the upload alone.</summary>
    public bool IsDelta { get; init; }

    /// <summary>Whether the upload names a base or pieces, whose stored blocks may be damaged.</summary>
    public bool SharesBlocks { get; init; }

    /// <summary>Whether the caller has named no factor, and is promised the minimum of the record, as in a restore.</summary>
    public bool PromisesRecordedMinimum { get; init; }
}

/// <summary>The conditions on which a root is acknowledged.</summary>
/// <param name="Required">The number of copies that the acknowledgement promises.</param>
/// <param name="Holders">The peers whose copies may count.</param>
/// <param name="Counted">Those of them that have their copies from the upload.</param>
/// <param name="AwaitsPins">Whether further holders must pin the root first.</param>
/// <param name="AwaitsHashes">Whether the holders must hash the root first.</param>
internal sealed record AcknowledgementTerms(
    int Required, IReadOnlyList<ByteString> Holders, IReadOnlyList<ByteString> Counted, bool AwaitsPins, bool AwaitsHashes)
{
    /// <summary>The holders that have or can get one of the two copies of <see cref="CopyPromise.Candidates"/>.</summary>
    public IReadOnlyList<ByteString> Candidates { get; init; } = [];

    /// <summary>Whether two candidates have their copies from the upload.</summary>
    public bool HasSecondCopy => Candidates.Intersect(Counted).Count() >= SecondCopies.Promised;

    /// <summary>Whether the upload alone is not enough, so that the holders have to be asked.</summary>
    public bool NeedsWait => AwaitsPins || AwaitsHashes || (Candidates.Count >= SecondCopies.Promised && !HasSecondCopy);
}

/// <summary>
/// Decides whether an upload of any kind may be acknowledged. Another write can come between the choice of the destinations and the
/// commit, or can outrank the commit. So a destination counts only if the record that the pinset really has names it, and if
/// no drain of it has begun meanwhile. Does no I/O.
/// </summary>
internal static class AcknowledgementRule
{
    /// <param name="sent">The upload.</param>
    /// <param name="recorded">The record after the commit. It is null if the root was unpinned at once, which fails no upload.</param>
    /// <param name="draining">The peers that are being drained at that time.</param>
    public static AcknowledgementTerms Decide(SentRoot sent, Pin? recorded, IReadOnlyList<ByteString> draining)
    {
        var promise = sent.Promise;
        var required = sent.PromisesRecordedMinimum && recorded is not null
            ? Math.Max(1, recorded.Options.ReplicationFactorMin)
            : promise.Required;

        // The blocks of a local add, and of a part of a split DAG, stay on their destinations until the holders have all of the root.
        var isRecursive = sent.Pin is { Type: PinType.Data, MaxDepth: not 0 };
        var isPart = isRecursive && !promise.IsWhole;
        var staysAnyway = promise.IsLocal || isPart;
        ByteString[] receivers = [.. sent.Pinned, .. sent.Stored];
        ByteString[] holders = recorded is null || recorded.Options.ReplicationFactorMin < 0 || staysAnyway
            ? [.. sent.Pin.Allocations.Union(receivers)]
            : [.. recorded.Allocations];

        // The root of a sharded file has no copies of its own.
        if (recorded is null || sent.Pin.Type == PinType.Meta || !holders.Any(draining.Contains))
            draining = [];
        holders = [.. holders.Except(draining)];

        // No peer can fetch the root of a part.
        var able = isPart ? receivers : receivers.Union(sent.Dropped);
        ByteString[] candidates = [.. (promise.Candidates ?? []).Intersect(holders).Intersect(able)];
        if (sent.IsDelta)
            return new(required, holders, Counted: [], AwaitsPins: false, AwaitsHashes: true) { Candidates = candidates };

        // A holder that has received nothing may report an old, damaged copy as pinned. Only a recursive pin can be proven by a hash.
        ByteString[] counted = [.. holders.Intersect(promise.CanWait ? sent.Pinned : receivers)];
        var needsOthers = holders.Intersect(receivers).Count() < required
            || (candidates.Length >= SecondCopies.Promised && candidates.Intersect(receivers).Count() < SecondCopies.Promised);
        return new(required, holders, counted, counted.Length < required, sent.SharesBlocks || (needsOthers && isRecursive))
        {
            Candidates = candidates,
        };
    }
}
