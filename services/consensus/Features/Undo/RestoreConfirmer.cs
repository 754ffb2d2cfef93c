using Cluster.Consensus.Census;
using Cluster.Consensus.Clients;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Cluster.Pinset;
using Ipld;

namespace Cluster.Consensus.Undo;

/// <summary>
/// Finds out whether restored pins have their content. A restore writes only the record, and the blocks may have been collected since the
/// removal. An instance serves one restore. Not thread-safe.
/// </summary>
public sealed class RestoreConfirmer(PinStore state, ICopyCensus census, IClusterDagReader dags, TimeProvider timeProvider)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>The wait after one has timed out, so that much lost content does not hold up the restore of the rest.</summary>
    private static readonly TimeSpan ShortPatience = TimeSpan.FromSeconds(2);

    /// <summary>The time without a further confirmation after which the wait ends.</summary>
    private TimeSpan _patience = TimeSpan.FromSeconds(10);

    /// <summary>Waits for a good copy of each pin, or of each of its shards. Returns the CIDs of the pins that have shown none.</summary>
    public async Task<HashSet<Cid>> FindUnconfirmedAsync(IReadOnlyList<Pin> pins, CancellationToken cancellationToken)
    {
        var (roots, stored) = (pins.Where(IsRoot), pins.Where(pin => !IsRoot(pin)).Select(pin => pin.Cid));
        var lists = await dags.ReadListsAsync(state, roots, cancellationToken).ToListAsync(cancellationToken);
        HashSet<Cid> waiting = [.. stored, .. lists.SelectMany(each => each.List?.Shards ?? [])];
        await WaitAsync(waiting, cancellationToken);
        return [.. waiting, .. lists.Where(each => each.List?.Shards.Any(waiting.Contains) ?? true).Select(each => each.Root.Cid)];

        static bool IsRoot(Pin pin) => pin.Type == PinType.Meta;
    }

    /// <summary>Removes the CIDs that have a good copy from a set, until it is empty or stops shrinking.</summary>
    private async Task WaitAsync(HashSet<Cid> waiting, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(_patience, timeProvider, cancellationToken);
        try
        {
            while (waiting.Count > 0)
            {
                foreach (var chunk in waiting.ToList().Chunk(CopyLimits.MaxCids))
                    await census.TakeAsync(new CensusQuery { Cids = chunk, StartsWithHolders = true }, Visit, deadline.Token);
                if (waiting.Count > 0)
                    await Task.Delay(PollInterval, timeProvider, deadline.Token);
            }
        }
        catch (OperationCanceledException) when (deadline.HasExpired)
        {
            _patience = ShortPatience;
        }

        ValueTask<bool> Visit(PinCensus pin)
        {
            if (pin.Count.Good > 0 && waiting.Remove(pin.Pin.Cid))
                deadline.Restart(_patience);
            return new(true);
        }
    }
}
