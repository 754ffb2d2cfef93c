using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Claims;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>The one rule for bases: it decides how the records say that a root was made from other content. No I/O of its own.</summary>
/// <param name="intent">The intent.</param>
/// <param name="predecessor">The user's content that the root follows without having it as its base; undefined if there is none.</param>
/// <param name="findPin">Returns the pin of a CID; null if there is none.</param>
/// <param name="getCharge">Returns what the user who keeps the root pays for a content.</param>
/// <param name="getLife">Returns how long that user is likely to keep it.</param>
internal sealed class DerivationRule(
    PinIntent intent, Cid predecessor, Func<Cid, Pin?> findPin, Func<Cid, ContentCharge> getCharge, Func<Cid, AncestorLife> getLife)
{
    /// <summary>Returns whether <see cref="Decide"/> can have a result for an intent. Most pins and uploads have no sources.</summary>
    public static bool AppliesTo(in PinIntent intent) => intent.Sources is not null || intent.Purpose is IntentPurpose.SiteVersion;

    public Derivation Decide()
    {
        var sources = intent.Sources ?? new();
        var isUser = intent.Scope.Owner is not null;
        var derivation = intent.Purpose switch
        {
            IntentPurpose.Upload upload when isUser && intent.Sources is null => new() { Charge = ShareWithPredecessor(upload.Bytes) },
            IntentPurpose.Upload upload when isUser => DeriveUsersUpload(sources, upload.Bytes),
            IntentPurpose.Upload upload => DeriveClaim(sources, upload.Bytes),
            IntentPurpose.Change change when isUser => DeriveUsersChange(sources, Math.Max(1, change.Bytes)),
            IntentPurpose.Change change => DeriveClaim(sources, change.Bytes),
            IntentPurpose.ByCid when predecessor.IsDefined => new() { Charge = ShareWithPredecessor(growth: 0) },
            IntentPurpose.SiteVersion version => version.Site.Owner.Length > 0 ? DeriveSiteVersion() : Derivation.None,

            // These bring no blocks, or keep the records that they had. A pin update names its source in its options, as in v1.1.6.
            IntentPurpose.ByCid or IntentPurpose.Edit or IntentPurpose.Piece or IntentPurpose.Renewal or IntentPurpose.Undo
                or IntentPurpose.Restore => Derivation.None,
        };
        return HasBase(sources) ? derivation with { Ancestry = PinAncestry.After(findPin(sources.Base), intent.Root.Cid) } : derivation;
    }

    private static long GetPieceBytes(IntentSources sources) => sources.Pieces.Sum(UploadPiece.GetSize);

    /// <summary>Returns the base, with the most that the root can have beyond it.</summary>
    private static Ancestor GetParent(IntentSources sources, long bytes) =>
        new(sources.Base, bytes - (sources.ResentBytes ?? 0) + GetPieceBytes(sources));

    private bool HasBase(IntentSources sources) => sources.Base.IsDefined && sources.Base != intent.Root.Cid;

    /// <summary>Returns whether blocks of the root exist only as a part of the base until the root is pinned.</summary>
    private bool NeedsBase(IntentSources sources) => HasBase(sources) && sources.ResentBytes is null;

    /// <summary>An administrator's unpin overrides all requests, so the pin names its base as an update does. Trackers keep that.</summary>
    private Derivation DeriveClaim(IntentSources sources, long bytes)
    {
        // A repeated request must not erase the base that the first one has recorded.
        if (!HasBase(sources))
            return new() { Mark = FindRecordedBase() };

        // Kubo's pin/update does not read the blocks of the base. The owner of a site is charged by the mark when it is published.
        var mayUpdate = sources.IsBaseSound && !KeepingRule.IsForSite(intent.Root.Options);
        return new() { PinUpdate = NeedsBase(sources) ? sources.Base : default, Mark = mayUpdate ? null : new(GetParent(sources, bytes)) };
    }

    /// <summary>The client has named the blocks that it left out, so the holders read them all, which measures the content.</summary>
    private Derivation DeriveUsersUpload(IntentSources sources, long bytes) =>
        new() { Charge = Share(sources, bytes), KeepsBase = NeedsBase(sources) };

    /// <summary>The base is a version, which stays until the change is recorded, so no request has to keep it.</summary>
    private Derivation DeriveUsersChange(IntentSources sources, long bytes)
    {
        // The sizes in links can be forged, so all of a linked pin counts. No version costs more than its own measured size.
        var charge = Share(sources, bytes + sources.Links.Sum(linked => GetBytesBeyond(linked, sources.Base)));
        if (sources is { IsMerge: true, Links: [var other] } && charge.Lineage is not null)
        {
            var lineage = SharedCharge.AddCommonAncestors(charge.Lineage, sources.Base, other, bytes, getCharge);
            charge = charge with { Lineage = lineage, Growth = SharedCharge.GetCost(charge.EstimatedBytes, lineage, getCharge) };
        }
        else if (sources.Links is [var old] && charge.Lineage is not null)
        {
            var lineage = SharedCharge.CreditLinkedAncestor(charge.Lineage, sources.Base, old, bytes, getCharge);
            var cost = SharedCharge.GetCost(charge.EstimatedBytes, lineage, getCharge);
            charge = charge with { Lineage = lineage, Growth = Math.Min(charge.Growth, cost) };
        }

        // All that the root links is paid for, so no holder has to count the bytes while it pins. Its table of blocks gives the size.
        var mayUpdate = sources.IsBaseSound && findPin(intent.Root.Cid) is null;
        return new() { Charge = charge, UploadedBytes = bytes, PinUpdate = mayUpdate ? sources.Base : default };
    }

    /// <summary>Returns the most that a content has beyond another. An upload for a folder is a delta of its newest version.</summary>
    private long GetBytesBeyond(Cid content, Cid other)
    {
        var charge = getCharge(content);
        var bounds = (charge.Lineage?.Ancestors ?? []).Where(each => each.Cid == other).Select(static each => each.AddedBytes);
        return bounds.Append(charge.WholeBytes).Min();
    }

    /// <summary>An owner's upload has its charge already. An administrator's has none, but its pin names the base.</summary>
    private Derivation DeriveSiteVersion()
    {
        if (FindRecordedBase()?.Base is not { } parent || getCharge(parent.Cid) is not { Requests: > 0 } paid)
            return Derivation.None;
        var charge = new DeltaCharge(paid.WholeBytes + parent.AddedBytes, GetLineage([parent]), parent.AddedBytes);
        return new() { Charge = charge, UploadedBytes = parent.AddedBytes };
    }

    /// <summary>The root costs its whole size until its holders have compared it with its predecessor.</summary>
    private DeltaCharge ShareWithPredecessor(long growth) => new(EstimatedBytes: 0, GetLineage([Ancestor.Unmeasured(predecessor)]), growth);

    private Lineage? GetLineage(IReadOnlyList<Ancestor> parents) =>
        SharedCharge.Derive(parents, getCharge, ancestors => AncestorRule.Choose(ancestors, getLife));

    private PinMark.UnprovenBase? FindRecordedBase() =>
        findPin(intent.Root.Cid) is { } shown ? MarkCodec.Read(ClaimRule.GetOwn(shown)?.Options.Metadata) as PinMark.UnprovenBase : null;

    /// <summary>Returns the charge by which a user pays once for the blocks that the root shares with its base and its pieces.</summary>
    private DeltaCharge Share(IntentSources sources, long bytes)
    {
        var pieceBytes = GetPieceBytes(sources);
        var wholeBytes = bytes + pieceBytes + (NeedsBase(sources) ? getCharge(sources.Base).WholeBytes : 0);
        List<Ancestor> parents = HasBase(sources) ? [GetParent(sources, bytes)] : [];
        var addedBytes = parents is [var parent] ? parent.AddedBytes : wholeBytes;

        // The pieces are paid for while they exist. They are discarded together and expire in order, so the oldest stands for all.
        if (sources.Pieces.Count > 0)
            parents.Add(new(sources.Pieces[0].Cid, wholeBytes - pieceBytes));
        if (predecessor.IsDefined)
            parents.Add(Ancestor.Unmeasured(predecessor));
        return new(wholeBytes, GetLineage(parents), addedBytes - pieceBytes);
    }
}
