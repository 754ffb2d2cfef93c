using Cluster.Consensus.Census;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Ipld;
using Libp2p;
using Retries;

namespace Cluster.Consensus.Copies;

/// <summary>The one place that waits for copies. It polls the census, which also counts peers of v1.1.6. Thread-safe.</summary>
internal sealed class CopyWaiter(
    IConsensus consensus, ICopyCensus census, ICopyProver prover, ICopyConfirmer confirmer, MetricCache metrics, TimeProvider timeProvider)
{
    /// <summary>The time for which <see cref="WaitWhileHashingAsync"/> goes on although no holder hashes a byte.</summary>
    public static readonly TimeSpan StandstillTimeout = TimeSpan.FromSeconds(45);

    private const int MaxNameLength = 100;

    private static readonly Backoff Polls = new(TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(1), Factor: 1.25);

    /// <summary>Waits until the goals for some distinct roots are met. Their pins pass the queues of the holders.</summary>
    /// <returns>Whether each root has a copy on two of its rule's candidates.</returns>
    /// <exception cref="ClusterException">Too few holders make progress, or have a sound copy.</exception>
    public async Task<bool> WaitAsync(IReadOnlyList<CopyGoal> goals, CancellationToken cancellationToken)
    {
        var hasSecondCopies = true;
        foreach (var page in goals.Chunk(CopyLimits.MaxCids))
            hasSecondCopies &= await WaitForPageAsync(page, cancellationToken);
        return hasSecondCopies;
    }

    /// <summary>Waits for a goal as long as its holders hash any bytes. Returns false if they have stopped before it was met.</summary>
    /// <exception cref="ClusterException">Too few holders have a sound copy.</exception>
    public async Task<bool> WaitWhileHashingAsync(CopyGoal goal, CancellationToken cancellationToken)
    {
        var pin = consensus.State.Find(goal.Root);
        PeerId[] holders = [.. (await consensus.PeersAsync(cancellationToken)).Where(peer => pin?.IsRemoteFor(peer) == false)];
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var waiting = WaitAsync([goal], ended.Token);
        var stalled = WaitForStandstillAsync(holders, ended.Token);
        await Task.WhenAny(waiting, stalled);
        await ended.CancelAsync();
        await Task.WhenAll(waiting, stalled)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (stalled.IsCompletedSuccessfully && waiting.IsCanceled)
            return false;
        await waiting;
        return true;
    }

    /// <summary>Waits until each of some pins meets a condition, which may concern the copies of any peer.</summary>
    /// <param name="cids">The pins.</param>
    /// <param name="isMet">Judges the census of one. It gets null for a CID that is not in the pinset.</param>
    /// <param name="patience">The time after which the wait ends unless a further pin has met the condition.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The pins that have not met it.</returns>
    public async Task<HashSet<Cid>> WaitUntilAsync(
        IEnumerable<Cid> cids, Func<PinCensus?, bool> isMet, TimeSpan patience, CancellationToken cancellationToken)
    {
        HashSet<Cid> waiting = [.. cids];
        using var deadline = new Deadline(patience, timeProvider, cancellationToken);
        try
        {
            await PollAsync(StepAsync, deadline.Token);
        }
        catch (OperationCanceledException) when (deadline.HasExpired)
        {
            // The caller decides what the remaining pins mean.
        }

        return waiting;

        async Task<bool> StepAsync()
        {
            foreach (var page in waiting.ToList().Chunk(CopyLimits.MaxCids))
            {
                var (pins, _) = await CountAsync(new() { Cids = page }, deadline.Token);
                var met = Array.FindAll(page, cid => isMet(pins.GetValueOrDefault(cid)));
                waiting.ExceptWith(met);
                if (met.Length > 0)
                    deadline.Restart(patience);
            }

            return waiting.Count == 0;
        }
    }

    private async Task<bool> WaitForPageAsync(CopyGoal[] goals, CancellationToken cancellationToken)
    {
        var watches = goals.ToDictionary(static goal => goal.Root, goal => new CopyWatch(goal, prover, Describe, timeProvider));
        var waiting = watches.Keys.ToList();
        var silent = goals.SelectMany(static goal => goal.Failed).Distinct().ToList();
        await PollAsync(StepAsync, cancellationToken);
        return watches.Values.All(static watch => watch.HasSecondCopy);

        async Task<bool> StepAsync()
        {
            var others = await ListOtherPeersAsync(waiting, cancellationToken);
            var query = new CensusQuery { Cids = [.. waiting], Silent = [.. silent.Union(others)], Expedite = true };
            var (pins, summary) = await CountAsync(query, cancellationToken);
            var draining = consensus.State.Jobs.GetDraining(timeProvider);
            foreach (var root in query.Cids)
            {
                if (await watches[root].ObserveAsync(pins.GetValueOrDefault(root), draining, cancellationToken))
                    waiting.Remove(root);
            }

            // A holder that hangs would delay every round, so it is asked again only if the others are too few.
            var unreachable = summary.Peers.Where(static peer => peer.Presence == PeerPresence.Unreachable)
                .Select(static peer => peer.Peer);
            silent = waiting.TrueForAll(root => watches[root].HasEnoughHolders) ? [.. unreachable.Except(others)] : [];
            return waiting.Count == 0;
        }
    }

    /// <summary>Lists the members that hold none of some pins. They are not asked, so one that hangs delays no upload.</summary>
    private async Task<List<PeerId>> ListOtherPeersAsync(List<Cid> roots, CancellationToken cancellationToken)
    {
        var members = await consensus.PeersAsync(cancellationToken);
        var pins = roots.Select(consensus.State.Find).OfType<Model.Pin>().ToList();
        return [.. members.Where(peer => pins.TrueForAll(pin => pin.IsRemoteFor(peer)))];
    }

    private async Task PollAsync(Func<Task<bool>> isDoneAsync, CancellationToken cancellationToken)
    {
        for (var interval = Polls.First; !await isDoneAsync(); interval = Polls.Next(interval))
            await Task.Delay(interval, timeProvider, cancellationToken);
    }

    private async Task<(Dictionary<Cid, PinCensus> Pins, CensusSummary Summary)> CountAsync(
        CensusQuery query, CancellationToken cancellationToken)
    {
        var pins = new Dictionary<Cid, PinCensus>();
        var summary = await census.TakeAsync(
            query with { StartsWithHolders = true }, counted => new(pins.TryAdd(counted.Pin.Cid, counted)), cancellationToken);
        return (pins, summary);
    }

    private async Task WaitForStandstillAsync(PeerId[] holders, CancellationToken cancellationToken)
    {
        long before;
        var hashed = await confirmer.ReadHashedBytesAsync(holders, cancellationToken);
        do
        {
            await Task.Delay(StandstillTimeout, timeProvider, cancellationToken);
            before = hashed;
            hashed = await confirmer.ReadHashedBytesAsync(holders, cancellationToken);
        }
        while (hashed > before);
    }

    private string Describe(PeerId peer) =>
        metrics.PingOf(peer).PeerName is { Length: > 0 and <= MaxNameLength } name && !name.Any(char.IsControl)
            ? $"peer \"{name}\""
            : $"peer {peer}";
}
