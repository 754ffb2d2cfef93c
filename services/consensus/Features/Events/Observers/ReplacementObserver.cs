using Cluster.Consensus.Census;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Storage;
using Ipld;
using Libp2p;
using Retries;
using Event = Cluster.Contracts.Api.V1.Event;

namespace Cluster.Consensus.Events;

/// <summary>
/// Records that the pins of an absent peer have their copies again. It watches one pin that lacks a copy, and looks for the next only when
/// that one is repaired, so an outage that lasts costs no more than the count of one pin. Not thread-safe, except for <see cref="Wake"/>.
/// </summary>
internal sealed class ReplacementObserver(IConsensus consensus, MetricCache metrics, ICopyCensus census, TimeProvider timeProvider)
    : IWorker
{
    private const int MaxOutages = 4096;

    /// <summary>Ratio of a delay to the work before it, which leaves the processor to the repair.</summary>
    private static readonly WorkRest Rest = new(19) { Max = TimeSpan.FromMinutes(5) };

    private static readonly Backoff Delays = new(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(30), Factor: 1.25);
    private static readonly TimeSpan StepTimeout = TimeSpan.FromMinutes(15);

    private readonly Signal _signal = new();
    private Dictionary<PeerId, Cid> _watched = [];
    private TimeSpan _delay = Delays.First;

    public string Name => "replacement-events";

    /// <summary>Notes that an outage was stored.</summary>
    public void Wake() => _signal.Set();

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        _signal.Reset();
        using var deadline = new Deadline(StepTimeout, timeProvider, cancellationToken);
        var began = timeProvider.GetTimestamp();
        var watched = new Dictionary<PeerId, Cid>();
        foreach (var (key, row) in consensus.State.Database.ReadRows(ObserverKeys.Outages, MaxOutages))
        {
            var (peer, outage) = (PeerId.FromBytes(key), Outage.Parse(row));

            // The return of a peer has its own event.
            if (metrics.IsServing(peer))
                continue;
            if (await FindShortPinAsync(peer, deadline.Token) is not { } pin)
            {
                End(peer, outage);
                continue;
            }

            watched[peer] = pin.Cid;
            if (!outage.NeedsRepair && !pin.IsOnAllPeers)
                consensus.State.Database.Put(Outage.GetKey(peer), (outage with { NeedsRepair = true }).ToBytes(), Durability.Buffered);
        }

        _delay = watched.Except(_watched).Any() ? Delays.First : Delays.Next(_delay);
        _watched = watched;
        return watched.Count == 0 ? Pace.Idle : Pace.IdleFor(_delay + Rest.After(timeProvider.GetElapsedTime(began)));
    }

    public Task WaitAsync(CancellationToken cancellationToken) => _signal.WaitAsync(cancellationToken);

    /// <summary>Returns a pin that the peer has or had, and that is below its minimum; null if there is none.</summary>
    /// <remarks>Every peer does this, and a count that finds a missing copy asks all others. So the pinset decides where it can.</remarks>
    private async Task<Pin?> FindShortPinAsync(PeerId peer, CancellationToken cancellationToken)
    {
        var all = new CensusQuery
        {
            Filter = static count => count.Good < count.Needed,
            SilentUnlessPinging = [peer],
            StartsWithHolders = true,
        };
        Pin? found = null;
        if (_watched.TryGetValue(peer, out var last) && consensus.State.Find(last) is { } watched)
        {
            if (AwaitsHolder(watched))
                return watched;
            await census.TakeAsync(all with { Cids = [last] }, Visit, cancellationToken);
        }

        var pins = found is null ? ListPins(peer, cancellationToken) : [];
        found ??= pins.Find(AwaitsHolder);
        CensusQuery[] queries = pins.Count <= CopyLimits.MaxCids ? [all with { Cids = pins.ConvertAll(static pin => pin.Cid) }]
            : last.IsDefined ? [all with { After = last }, all]
            : [all];
        for (var i = 0; i < queries.Length && found is null; i++)
            await census.TakeAsync(queries[i], Visit, cancellationToken);
        return found;

        bool AwaitsHolder(Pin pin) =>
            pin is { IsOnAllPeers: false, Allocations: { } holders } && holders.Contains(peer)
            && holders.Count <= pin.Options.Replication.Minimum;

        ValueTask<bool> Visit(PinCensus pin)
        {
            if (pin.Pin.ReplacedPeers.Contains(peer) || pin.Copies.Any(copy => copy.Peer == peer))
                found = pin.Pin;
            return new(found is null);
        }
    }

    /// <summary>Lists the pins that a peer has or had. It stops at one more than a count can name.</summary>
    private List<Pin> ListPins(PeerId peer, CancellationToken cancellationToken)
    {
        List<Pin> listed = [];
        using var snapshot = consensus.State.CreateSnapshot();
        using var pins = snapshot.List(new PinFilter { OmitsPieces = true });
        while (listed.Count <= CopyLimits.MaxCids && pins.MoveNext())
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (pins.Current is var pin && (!pin.IsRemoteFor(peer) || pin.ReplacedPeers.Contains(peer)))
                listed.Add(pin);
        }

        return listed;
    }

    private void End(PeerId peer, Outage outage)
    {
        using var batch = new WriteBatch();
        batch.Delete(Outage.GetKey(peer));
        var name = metrics.PingOf(peer).PeerName;
        var message = new Event { Type = EventTypes.PeerReplaced, Peer = peer.ToString(), PeerName = name, PinCount = outage.Pins };
        consensus.State.Journal.Append(batch, outage.NeedsRepair && !metrics.IsServing(peer) ? [message.ToEntry()] : []);
    }
}
