using Cluster.Consensus.Undo;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Backup;

/// <summary>Applies the <see cref="NamesakeRule"/> to the records of a backup. Does no I/O.</summary>
/// <param name="access">The users that the cluster has.</param>
/// <param name="options">The options of the restore.</param>
internal sealed class SavedOwners(AccessList access, Api.RestoreOptions options)
{
    /// <summary>Returns whether the restore covers what an owner has after <see cref="Assign(Pin, GoTime)"/>.</summary>
    public bool IsSelected(string owner) => options.User.Length == 0 || owner == options.User
        || (access.Users.GetValueOrDefault(options.User) is { } user && owner == NamesakeRule.GetFormerName(user));

    /// <summary>Returns the note for a saved user who is not the present one of that name; null if that does not hold or matter.</summary>
    public string? FindNamesake(User saved) => FindRival(saved.Name) is { } present && present.Created != saved.Created
        ? "the cluster has another user of this name. If the saved user owns pins or sites, they stay with "
            + $"{NamesakeRule.GetFormerName(present)}, and \"users handover\" passes them on"
        : null;

    /// <summary>Returns the note for pins that this restore cannot adopt, because they are back already; null if there are none.</summary>
    public string? FindUnadopted(User saved, Func<string, bool> hasPins) =>
        options.AdoptPins && access.Users.GetValueOrDefault(saved.Name) is { } present
        && NamesakeRule.GetFormerName(present) is var former && hasPins(former)
            ? $"an earlier restore has left pins with {former}. Run \"users handover {former} {present.Name}\" to pass them on"
            : null;

    /// <summary>Returns a saved request with the owner to whom it comes back.</summary>
    public PinningRequest Assign(PinningRequest request) =>
        options.AdoptPins ? NamesakeRule.Adopt(request, access)
        : FindRival(request.Owner) is { } user && NamesakeRule.IsOfKnownNamesake(request, user)
            ? request with { Owner = NamesakeRule.GetFormerName(user) }
            : request with { Owner = GetOwner(request.Owner) };

    /// <summary>Returns a saved request, site or record of a folder with the owner to whom it comes back, and others unchanged.</summary>
    public Pin Assign(Pin record, GoTime now)
    {
        if (PinningRequest.TryFromPin(record, out var request) && Assign(request!) is var assigned && assigned != request)
            return assigned.ToPin();
        if (SiteRecordCodec.ReadSite(record) is { } site && GetOwner(site.Owner) is var owner && owner != site.Owner)
            return (site with { Owner = owner }).ToPin();
        if (FolderRecordCodec.ReadVersion(record) is { } version && Move(version.Folder) is { } folder)
            return (version with { Folder = folder }).ToPin();
        return FolderRecordCodec.ReadLimits(record) is { } limits && Move(limits.Folder) is { } limited
            ? (limits with { Folder = limited }).ToPin(now)
            : record;
    }

    private User? FindRival(string name) =>
        !options.AdoptPins && access.Users.GetValueOrDefault(name) is { AdoptsPins: false } user ? user : null;

    /// <summary>The saved user's record comes in another call, so the client names the namesakes.</summary>
    private string GetOwner(string saved) =>
        FindRival(saved) is { } user && options.Namesakes.Contains(saved) ? NamesakeRule.GetFormerName(user) : saved;

    private FolderKey? Move(FolderKey folder) =>
        GetOwner(folder.Owner) is var owner && owner != folder.Owner ? folder with { Owner = owner } : null;
}
