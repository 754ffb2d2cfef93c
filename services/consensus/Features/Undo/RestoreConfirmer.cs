using Cluster.Consensus.Clients;
using Cluster.Consensus.Copies;
using Cluster.Model;
using Cluster.Pinset;
using Ipld;

namespace Cluster.Consensus.Undo;

/// <summary>
/// Finds out whether restored pins have their content. A restore writes only the record, and the blocks may have been collected since the
/// removal. An instance serves one restore. Not thread-safe.
/// </summary>
internal sealed class RestoreConfirmer(PinStore state, CopyWaiter waiter, IClusterDagReader dags)
{
    /// <summary>The wait after one has timed out, so that much lost content does not hold up the restore of the rest.</summary>
    private static readonly TimeSpan ShortPatience = TimeSpan.FromSeconds(2);

    /// <summary>The time without a further confirmation after which the wait ends.</summary>
    private TimeSpan _patience = TimeSpan.FromSeconds(10);

    /// <summary>Waits for a good copy of each pin, or of each of its shards. Returns the CIDs of the pins that have shown none.</summary>
    public async Task<HashSet<Cid>> FindUnconfirmedAsync(IReadOnlyList<Pin> pins, CancellationToken cancellationToken)
    {
        var lists = await dags.ReadListsAsync(state, pins.Where(IsRoot), cancellationToken).ToListAsync(cancellationToken);
        var stored = pins.Where(pin => !IsRoot(pin)).Select(pin => pin.Cid).Concat(lists.SelectMany(each => each.List?.Shards ?? []));
        var waiting = await waiter.WaitUntilAsync(stored, static counted => counted is { Count.Good: > 0 }, _patience, cancellationToken);
        if (waiting.Count > 0)
            _patience = ShortPatience;
        return [.. waiting, .. lists.Where(each => each.List?.Shards.Any(waiting.Contains) ?? true).Select(each => each.Root.Cid)];

        static bool IsRoot(Pin pin) => pin.Type == PinType.Meta;
    }
}
