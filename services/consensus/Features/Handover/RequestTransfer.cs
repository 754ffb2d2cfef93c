using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Handover;

/// <summary>
/// Decides what becomes of the giver's requests. Each is rewritten under its own ID and none is removed, so a peer has it for one of the
/// two users in whatever order the changes arrive. The ID also keeps its date, and ties it to its site or to earlier versions. No I/O.
/// </summary>
internal static class RequestTransfer
{
    /// <summary>Returns a request as the receiver's.</summary>
    public static PinningRequest Give(PinningRequest request, HandoverTerms terms) => request with
    {
        Owner = terms.Receiver,
        IsHandedOver = true,
        HandoverMilliseconds = terms.Time.ToUnixTimeMilliseconds(),
        Name = request.GetPurpose() is RequestPurpose.SiteVersion ? request.Name : terms.GetName(request.Name),
    };

    /// <summary>
    /// Returns the requests to write for one content, in an order that can be interrupted. If the receiver has the content too, one
    /// request gets the terms of all. The others become its replaced versions, which end by themselves. A removal would instead put them
    /// into the history, from which <c>pin restore</c> would return them to the giver.
    /// </summary>
    /// <param name="given">The results of <see cref="Give"/> for the giver's visible requests.</param>
    /// <param name="own">The receiver's newest request; null if there is none.</param>
    /// <param name="now">The current time.</param>
    /// <param name="keepsBoth">
    /// Whether a peer that is cut off may be rewriting these requests too. Its write could win over the joined one, so the others stay
    /// visible and get the same terms. So they do if the receiver's request has not got those terms beforehand.
    /// </param>
    public static PinningRequest[] Join(PinningRequest[] given, PinningRequest? own, DateTimeOffset now, bool keepsBoth)
    {
        if (own is null || given.Length == 0)
            return given;
        PinningRequest[] all = [own, .. given];
        var live = Array.FindAll(all, static request => request.Failure.Length == 0);

        // The receiver's ID stays if it can, because its share links and its clients refer to it.
        var kept = Array.Find(live, request => !RequestExpirer.MayBeExpiring(request, now)) ?? live.FirstOrDefault() ?? own;
        var strongest = live.Length == 0 ? kept : live.Aggregate(Strengthen);
        var joined = strongest with { IsHandedOver = true, HandoverMilliseconds = given[0].HandoverMilliseconds };
        keepsBoth |= kept.Id == own.Id && IsStronger(joined, own);
        return [GetJoined(kept), .. all.Where(request => request.Id != kept.Id).Select(GetOther)];

        PinningRequest GetJoined(PinningRequest request) => joined with { Id = request.Id, FirstMicroseconds = request.FirstMicroseconds };

        PinningRequest GetOther(PinningRequest request) => keepsBoth ? GetJoined(request) : request with { Parent = kept.Id.ToEntryCid() };
    }

    /// <summary>
    /// Returns the receiver's request with the terms that <see cref="Join"/> will give it; null if it has them. All members must have this
    /// write before the giver's request ends, or one of them could write the weaker terms again.
    /// </summary>
    public static PinningRequest? Prepare(PinningRequest[] given, PinningRequest? own, DateTimeOffset now) =>
        own is not null && Join(given, own, now, keepsBoth: true) is [var joined, ..] && joined.Id == own.Id && IsStronger(joined, own)
            ? joined
            : null;

    /// <summary>
    /// Returns the writes of some requests for one content. As with every new claim, a strengthening protects the pin from the giver's
    /// unpin on a peer that has not heard of the handover. It has the present holders, so it needs no other peer and moves no copy.
    /// </summary>
    /// <param name="requests">The requests.</param>
    /// <param name="content">The pin of their CID. It is null if an administrator has unpinned it, which a handover does not undo.</param>
    public static StateOperation[] Plan(IReadOnlyList<PinningRequest> requests, Pin? content)
    {
        var writes = requests.Select(static request => StateOperation.Put(request.ToPin()));
        if (content is not { Type: PinType.Data } || !requests.Any(NeedsStrengthening))
            return [.. writes];
        var metadata = RequestedContent.MarkMetered(content.Options.Metadata, content.Cid);
        var held = content with { Basis = null, Options = content.Options with { Metadata = metadata, ExpireAt = GoTime.Zero } };
        return [.. writes, StateOperation.Strengthen(held)];
    }

    private static bool IsStronger(PinningRequest joined, PinningRequest own) =>
        joined.ExpireAt != own.ExpireAt || joined.Replication != own.Replication;

    private static bool NeedsStrengthening(PinningRequest request) => request.Failure.Length == 0 && !request.AwaitsSuccessor();

    /// <summary>Returns a request with the later expiry and the higher factors of two, and with the labels that it lacks.</summary>
    private static PinningRequest Strengthen(PinningRequest request, PinningRequest other)
    {
        var options = request.ToOwnedPin(null).Options;
        var others = other.ToOwnedPin(null).Options;
        var joined = KeepingRule.KeepStrength(KeepingRule.KeepLabels(options, others), others);
        return request with
        {
            Name = joined.Name,
            Meta = joined.Metadata ?? Metadata.Empty,
            Origins = joined.Origins ?? [],
            Replication = joined.Replication,
            ExpireAt = joined.ExpireAt,
            Size = Math.Max(request.Size, other.Size),
            RetainedSize = Math.Max(request.RetainedSize, other.RetainedSize),
            Lineage = SharedCharge.Choose(request.Lineage, other.Lineage),
        };
    }
}
