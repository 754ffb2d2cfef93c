using Cluster.Consensus.Pinning;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.Claims;
using Cluster.Pinset.SystemRecords;
using Ipld;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Search;

/// <summary>Decides which pins of a list are versions of folders, and which version stands for each folder. For one search.</summary>
/// <param name="snapshot">The pinset.</param>
/// <param name="owner">The user whose pins are listed; empty for the whole pinset.</param>
internal sealed class VersionedPins(StateSnapshot snapshot, string owner)
{
    private readonly FolderCatalog _catalog = snapshot.Folders;
    private readonly Dictionary<FolderKey, Cid> _representatives = [];

    /// <summary>Returns whether all who keep a pin keep it only as a version for which another one stands.</summary>
    public bool IsOld(Pin pin) =>
        ListParties(pin) is { Count: > 0 } parties
        && parties.TrueForAll(party => FindVersion(party, pin.Cid) is { } version && !IsRepresentative(version));

    /// <summary>Returns the place of a pin in its folder; null if it is no version.</summary>
    public Api.PinFolder? Describe(Pin pin) =>
        ListParties(pin).Select(party => FindVersion(party, pin.Cid)).OfType<FolderVersion>().MaxBy(IsRepresentative) is { } version
            ? new()
            {
                Name = version.Folder.Name,
                Owner = version.Folder.Owner,
                Version = version.Number,
                Newest = _catalog.Histories[version.Folder].Heads is [var head, ..] && head.Cid == version.Cid,
                Representative = IsRepresentative(version),
            }
            : null;

    public long CountOld(CancellationToken cancellationToken)
    {
        var versions = _catalog.Histories.Values.Where(history => owner.Length == 0 || history.Key.Owner == owner)
            .SelectMany(static history => history.Versions).Where(static version => !version.IsDropped);
        long count = 0;
        foreach (var cid in versions.Select(static version => version.Cid).Distinct())
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (snapshot.Find(cid) is { } pin && IsOld(pin))
                count++;
        }

        return count;
    }

    /// <summary>Lists the owners of a pin, with an empty name for the administrators. The list is empty if no folder exists.</summary>
    private List<string> ListParties(Pin pin) => _catalog.Histories.IsEmpty ? []
        : owner.Length > 0 ? [owner]
        : ClaimRule.GetOwn(pin) is null ? [.. snapshot.Owned.GetOwners(pin.Cid).Order(StringComparer.Ordinal)]
        : ["", .. snapshot.Owned.GetOwners(pin.Cid).Order(StringComparer.Ordinal)];

    /// <summary>An old version that has been given another name is a pin of its own again, which no limit of the folder ends.</summary>
    private FolderVersion? FindVersion(string party, Cid cid) => _catalog.ListKeepers(party, cid)
        .OrderByDescending(IsRepresentative).ThenByDescending(static version => version.Number)
        .FirstOrDefault(version => IsRepresentative(version) || HasNameOfFolder(version));

    private bool HasNameOfFolder(FolderVersion version) => FolderNames.FindClaim(snapshot, version)?.Options.Name == version.Folder.Name;

    /// <summary>The newest pinned version stands for its folder, so that a folder whose head is unpinned does not disappear.</summary>
    private bool IsRepresentative(FolderVersion version)
    {
        if (!_representatives.TryGetValue(version.Folder, out var cid))
        {
            var history = _catalog.Histories[version.Folder];
            var found = history.Heads.FirstOrDefault(head => FolderNames.FindClaim(snapshot, head) is not null && !head.IsDropped)
                ?? history.Versions.FirstOrDefault(each => !each.IsDropped && HasNameOfFolder(each));
            _representatives[version.Folder] = cid = found?.Cid ?? default;
        }

        return cid == version.Cid;
    }
}
