using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.Search;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Handover;

/// <summary>
/// Lists what a handover moves, for the dry run and the real one alike. The pieces of unfinished uploads stay with the giver, because only
/// their sender can finish them. The snapshot must outlive every enumeration.
/// </summary>
internal sealed class Holdings(StateSnapshot snapshot, HandoverTerms terms)
{
    /// <summary>Lists the pins that have a name, in the order of the names.</summary>
    public IEnumerable<Pin> ListNamedPins() => PinIndex.ByName.ScanOwned(snapshot, IndexRange.All, terms.Giver);

    /// <summary>Lists one pin for each content. Those with the same name follow each other.</summary>
    public IEnumerable<Pin> ListPins() =>
        ListNamedPins().Concat(snapshot.Owned.List(terms.Giver).Where(static pin => pin.Options.Name.Length == 0));

    /// <summary>Returns the giver's visible requests for a content as the receiver's, the newest first.</summary>
    public PinningRequest[] GetGiven(Cid content) =>
        [.. snapshot.Owned.ListRequests(terms.Giver, content).Select(request => RequestTransfer.Give(request, terms))];

    /// <summary>Lists the hidden requests that keep an earlier version until a pin has its copies.</summary>
    public IEnumerable<PinningRequest> ListReplaced() =>
        snapshot.Owned.GetUsage(terms.Giver).Hidden > 0 ? snapshot.Requests.ListReplaced().Where(IsGivers) : [];

    /// <summary>
    /// Lists the folders with a history. One without any pinned version stays, because <c>pin restore</c> would bring its versions back
    /// to the giver.
    /// </summary>
    public IEnumerable<FolderHistory> ListFolders() => snapshot.Folders.Histories.Values
        .Where(history => history.Key.Owner == terms.Giver)
        .Where(history => FolderTransfer.IsBegun(snapshot, terms, history)
            || history.Versions.Any(version => !version.IsDropped && snapshot.Owned.FindNewest(terms.Giver, version.Cid) is not null));

    /// <summary>
    /// Lists the giver's sites with the versions that the giver pays for. <c>sites set --owner</c> leaves the versions with their former
    /// owner, so those of the receiver's sites are included.
    /// </summary>
    public IEnumerable<(Site Site, PinningRequest[] Versions)> ListSites(SiteCatalog catalog) => catalog.Sites
        .Where(site => site.Owner == terms.Giver || site.Owner == terms.Receiver)
        .Select(site => (Site: site, Versions: snapshot.Requests.ListChildren(site.RecordCid).Where(IsGivers).ToArray()))
        .Where(each => each.Site.Owner == terms.Giver || each.Versions.Length > 0);

    private bool IsGivers(PinningRequest request) => request.Owner == terms.Giver;
}
