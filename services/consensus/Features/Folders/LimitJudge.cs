using Cluster.Consensus.Census;
using Cluster.Consensus.Pinning;
using Cluster.Contracts;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Folders;

/// <summary>The facts on which the limits of a folder depend besides the pinset.</summary>
/// <param name="Now">The time that a majority has reached; null if it is not known.</param>
/// <param name="Safest">The newest version that has its copies; null if no version has any.</param>
internal readonly record struct LimitFacts(DateTimeOffset? Now, FolderVersion? Safest);

/// <summary>Asks the other peers for the facts that <see cref="LimitRule"/> needs. Thread-safe.</summary>
internal sealed class LimitJudge(PinStore state, RemovalGate gate, ICopyCensus census)
{
    /// <summary>Reads the facts for limits that a caller is about to set. It asks no peer if they could end nothing.</summary>
    public async Task<LimitFacts> ReadFactsAsync(FolderLimits limits, CancellationToken cancellationToken)
    {
        var now = limits.Age > TimeSpan.Zero ? (await gate.GetAgreedTimeAsync(cancellationToken))?.ToDateTimeOffset() : null;
        return await ReadFactsAsync(limits, now, cancellationToken);
    }

    /// <summary>Does the same with a time that a majority has reached.</summary>
    public async Task<LimitFacts> ReadFactsAsync(FolderLimits limits, DateTimeOffset? now, CancellationToken cancellationToken)
    {
        List<FolderVersion> newest;
        using (var snapshot = state.CreateSnapshotBetweenCommits())
        {
            if (LimitRule.ListBeyond(snapshot, limits, now).TrueForAll(static version => version.IsKept))
                return new(now, Safest: null);
            newest = [.. LimitRule.ListLive(snapshot, snapshot.Folders.Find(limits.Folder)!).Take(CopyLimits.MaxCids)];
        }

        var counts = await CountAsync([newest[0].Cid], cancellationToken);
        if (!HasCopies(newest[0]))
            counts = await CountAsync([.. newest.Select(static version => version.Cid).Distinct()], cancellationToken);

        // While a holder is away no version may have its copies, and the limits should work all the same.
        var safest = newest.Find(HasCopies) ?? newest.Where(version => GetGood(version) > 0).MaxBy(GetGood);
        return new(now, safest);

        int GetGood(FolderVersion version) => counts.GetValueOrDefault(version.Cid).Good;

        bool HasCopies(FolderVersion version) => counts.TryGetValue(version.Cid, out var count) && count.Good >= Math.Max(1, count.Needed);
    }

    private async Task<Dictionary<Cid, CopyCount>> CountAsync(IReadOnlyList<Cid> cids, CancellationToken cancellationToken)
    {
        var counts = new Dictionary<Cid, CopyCount>();
        var query = new CensusQuery { Cids = cids, StartsWithHolders = true };
        await census.TakeAsync(query, pin => new(counts.TryAdd(pin.Pin.Cid, pin.Count)), cancellationToken);
        return counts;
    }
}
