using System.Text;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Pinset;
using Cluster.Pinset.Claims;
using Cluster.Pinset.Search;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Users;

/// <summary>Removes what a user who no longer exists has left in the pinset. Each step can be repeated. Thread-safe.</summary>
internal sealed class Leftovers(IConsensus consensus, PinOperations pins)
{
    private const int MaxWritesPerCommit = 1000;

    // The labels of a request have up to 64 KiB.
    private const int MaxLabelsPerCommit = 32;

    private PinStore State => consensus.State;

    /// <summary>The uploads of a removed user can never be finished, so they go even if the pins stay.</summary>
    public Task DiscardUploadsAsync(PinScope scope, string user, CancellationToken cancellationToken) =>
        DiscardAsync(scope, snapshot => snapshot.Uploads.ListOfUser(user), cancellationToken);

    /// <summary>Spares the uploads of an administrator, who may be signed in with a password under the same name.</summary>
    public Task DiscardChargedUploadsAsync(PinScope scope, string user, CancellationToken cancellationToken) =>
        DiscardAsync(scope, snapshot => snapshot.Uploads.List(new(user, IsCharged: true)), cancellationToken);

    /// <summary>
    /// Charges the user's site versions to the present owners of their sites. Those of a site without an owner are not charged.
    /// <c>sites set --owner</c> leaves them with the former owner, who could neither read nor remove them.
    /// </summary>
    /// <returns>The number of versions.</returns>
    public async Task<long> PassVersionsOnAsync(PinScope scope, string user, CancellationToken cancellationToken)
    {
        var passed = 0L;
        foreach (var site in State.Sites.Current.Sites.Where(site => site.Owner != user))
        {
            using var snapshot = State.CreateSnapshot();
            var versions = snapshot.Requests.ListChildren(site.RecordCid).Where(request => request.Owner == user);
            StateOperation[] writes =
                [.. versions.Select(request => StateOperation.Put((request with { Owner = site.Owner, IsHandedOver = true }).ToPin()))];
            if (writes.Length > 0)
                await pins.WriteAsync(scope, writes[0].Cid, writes, cancellationToken);
            passed += writes.Length;
        }

        return passed;
    }

    /// <summary>A later user of the same name must not see the paths in the records.</summary>
    public async Task ForgetFoldersAsync(PinScope scope, string owner, CancellationToken cancellationToken)
    {
        foreach (var page in State.Folders.Current.ListRecords(owner).Chunk(MaxWritesPerCommit))
            await pins.WriteAsync(scope, page[0], Array.ConvertAll(page, StateOperation.Remove), cancellationToken);
    }

    /// <returns>The number of pins that were removed.</returns>
    public async Task<long> UnpinAsync(PinScope scope, string owner, CancellationToken cancellationToken)
    {
        var removed = 0L;
        using var snapshot = State.CreateSnapshot();

        // The replaced versions would end by themselves, but only with a majority, and a namesake could read them until then.
        var replaced = snapshot.Owned.GetUsage(owner).Hidden > 0 ? snapshot.Requests.ListReplaced().Where(each => each.Owner == owner) : [];
        foreach (var page in snapshot.Owned.ListRequests(owner).Concat(replaced).Chunk(MaxWritesPerCommit))
        {
            cancellationToken.ThrowIfCancellationRequested();
            await pins.WriteAsync(scope, page[0].Cid, RequestPlanner.PlanRemoval(page), cancellationToken);
            removed += page.Count(static request => !request.IsHidden);
        }

        return removed;
    }

    /// <summary>
    /// Takes a user's labels off the pins that only others keep. The end of a request normally does that, but not if an earlier release
    /// has written it, or if two requests have ended at once. No index leads to such pins, so this reads the pinset.
    /// </summary>
    public async Task RelabelAsync(string user, CancellationToken cancellationToken)
    {
        if (State.Requests.Totals.Requests == 0 || !await consensus.SupportsAsync(StateOperationKind.Strengthen, cancellationToken))
            return;
        var name = Encoding.UTF8.GetBytes(user);
        using var before = State.CreateSnapshot();
        var authored = PinIndex.ByCid.Scan(before, IndexRange.All, record => record.IndexOf(name) >= 0).Where(pin => pin.Author == user);
        foreach (var page in authored.Where(pin => Relabel(before, pin) is not null).Chunk(MaxLabelsPerCommit))
        {
            // The scan may be old by now, and a strengthening must not bring back a pin that was removed since.
            using var now = State.CreateSnapshot();
            var relabeled = page.Select(pin => now.Find(pin.Cid) is { } present ? Relabel(now, present) : null).OfType<Model.Pin>();
            var batch = pins.BeginBatch();
            batch.AddLabels(relabeled);
            await batch.CommitAsync(cancellationToken);
        }

        static Model.Pin? Relabel(StateSnapshot snapshot, Model.Pin pin) => LabelRule.Relabel(pin, snapshot.Requests.ListAll(pin.Cid));
    }

    private async Task DiscardAsync(
        PinScope scope, Func<StateSnapshot, IEnumerable<UnfinishedUpload>> select, CancellationToken cancellationToken)
    {
        using var snapshot = State.CreateSnapshot();
        foreach (var page in select(snapshot).SelectMany(static upload => upload.Parts).Chunk(MaxWritesPerCommit))
            await pins.WriteAsync(scope, page[0].Cid, RequestPlanner.PlanRemoval(page), cancellationToken);
    }
}
