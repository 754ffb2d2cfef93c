using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Sites;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Handover;

/// <summary>
/// Commits a handover in pages. It stores no progress: after any page, what the giver still has is the work that is left. Thread-safe.
/// </summary>
internal sealed class OwnerChanger(IConsensus consensus, PinOperations pins, SiteStore sites, TimeProvider timeProvider)
{
    /// <summary>The labels of a request have up to 64 KiB, and a user can have any number of requests for one content.</summary>
    private const int MaxRequestsPerStep = 16;

    private PinStore State => consensus.State;

    /// <summary>Gives the receiver's requests the later expiry and the higher factors of the giver's.</summary>
    public async Task PrepareAsync(PinScope scope, HandoverTerms terms, CancellationToken cancellationToken)
    {
        var writer = new PageWriter(consensus, pins, scope);
        using var snapshot = State.CreateSnapshotBetweenCommits();
        foreach (var pin in snapshot.Owned.List(terms.Giver).Where(pin => snapshot.Owned.FindNewest(terms.Receiver, pin.Cid) is not null))
        {
            var prepared = Read(now => RequestTransfer.Prepare(
                new Holdings(now, terms).GetGiven(pin.Cid), now.Owned.FindNewest(terms.Receiver, pin.Cid), timeProvider.GetUtcNow()));
            if (prepared is not null)
                await writer.AddAsync(RequestTransfer.Plan([prepared], State.Find(pin.Cid)), cancellationToken);
        }

        await writer.FlushAsync(cancellationToken);
    }

    public async Task ChangeAsync(PinScope scope, HandoverTerms terms, CancellationToken cancellationToken)
    {
        var writer = new PageWriter(consensus, pins, scope);
        await sites.ChangeAsync(() => GiveSitesAsync(writer, terms, cancellationToken), cancellationToken);

        using var snapshot = State.CreateSnapshotBetweenCommits();
        var holdings = new Holdings(snapshot, terms);
        var folders = holdings.ListFolders().ToList();
        var copies = folders.SelectMany(history => FolderTransfer.PlanCopy(snapshot, terms, history, GoTime.Now(timeProvider)));
        foreach (var step in FolderTransfer.PlanExemptions(snapshot, terms).Concat(copies))
            await writer.AddAsync(step, cancellationToken);

        // The list may be old by now, and a request that has ended since must not come back.
        foreach (var listed in holdings.ListReplaced())
        {
            if (Read(now => now.Requests.FindRequest(listed.Id)) is { IsHidden: true } request && request.Owner == terms.Giver)
                await writer.AddAsync(PlanHidden(request, terms), cancellationToken);
        }

        await GivePinsAsync(writer, holdings, terms, cancellationToken);
        foreach (var version in folders.SelectMany(static history => history.Versions))
            await writer.AddAsync([StateOperation.Remove(version.RecordCid)], cancellationToken);
        await writer.FlushAsync(cancellationToken);
    }

    /// <returns>The number of sites.</returns>
    private async Task<int> GiveSitesAsync(PageWriter writer, HandoverTerms terms, CancellationToken cancellationToken)
    {
        var owned = Read(now => new Holdings(now, terms).ListSites(sites.Catalog).ToList());
        foreach (var (site, versions) in owned)
        {
            var record = StateOperation.Put((site with { Owner = terms.Receiver }).ToPin());
            await writer.AddAsync([.. versions.SelectMany(request => PlanHidden(request, terms)), record], cancellationToken);
        }

        await writer.FlushAsync(cancellationToken);
        return owned.Count;
    }

    private async Task GivePinsAsync(PageWriter writer, Holdings holdings, HandoverTerms terms, CancellationToken cancellationToken)
    {
        var name = string.Empty;
        foreach (var pin in holdings.ListPins())
        {
            // If the pins of a name were parted by an interruption, both users would have that name at the next attempt.
            var staysTogether = name.Length > 0 && name == pin.Options.Name;
            name = pin.Options.Name;
            var requests = Read(now => RequestTransfer.Join(
                new Holdings(now, terms).GetGiven(pin.Cid),
                now.Owned.FindNewest(terms.Receiver, pin.Cid),
                timeProvider.GetUtcNow(),
                terms.KeepsBoth));
            foreach (var step in requests.Chunk(MaxRequestsPerStep))
                await writer.AddAsync(RequestTransfer.Plan(step, State.Find(pin.Cid)), staysTogether, cancellationToken);
        }
    }

    private StateOperation[] PlanHidden(PinningRequest request, HandoverTerms terms) =>
        RequestTransfer.Plan([RequestTransfer.Give(request, terms)], State.Find(request.Cid));

    private T Read<T>(Func<StateSnapshot, T> read)
    {
        using var snapshot = State.CreateSnapshot();
        return read(snapshot);
    }
}
