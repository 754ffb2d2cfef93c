using System.Buffers.Binary;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Placement;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Pinset.Journal;
using Cluster.Storage;
using Ipld;
using Libp2p;
using Event = Cluster.Contracts.Api.V1.Event;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Events;

/// <summary>
/// Records an event for each copy that a peer has healed. Healing often takes less than a second, so a count of copies would miss it.
/// Instead each tracker keeps a numbered list, and the last recorded number of each peer is stored. Thread-safe.
/// </summary>
/// <remarks>
/// The peers are asked only while there is <c>demand</c>. The delegate <c>scrub</c> calls the scrub service of a peer, and returns a
/// response without healings if that fails.
/// </remarks>
internal sealed class HealingObserver(
    IConsensus consensus, MetricCache metrics, PlacementReader placement, CopyDemand demand,
    Func<PeerId, V1.ScrubRequest, CancellationToken, Task<V1.ScrubResponse>> scrub) : IWorker
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();

    public string Name => "healing-events";

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        if (demand.Start is not null)
        {
            var peers = placement.GetLivePeers().Where(placement.CreateView().IsReliable);
            await Task.WhenAll(peers.Select(peer => RecordAsync(peer, cancellationToken)));
        }

        return Pace.After(Interval);
    }

    /// <summary>Returns the progress of a requested scrub. Its healings are recorded first, whether or not a client is reading.</summary>
    public async Task<V1.ScrubResponse> FollowScrubAsync(PeerId peer, V1.ScrubRequest request, CancellationToken cancellationToken)
    {
        var progress = await scrub(peer, request, cancellationToken);
        if (progress.Healed > 0)
            await RecordAsync(peer, cancellationToken);
        return progress;
    }

    private async Task RecordAsync(PeerId peer, CancellationToken cancellationToken)
    {
        var response = await scrub(peer, new V1.ScrubRequest { HealingsAfter = ReadLastNumber(peer) }, cancellationToken);
        lock (_lock)
        {
            // Another caller may have recorded some of them meanwhile.
            var last = ReadLastNumber(peer);
            var healings = response.Healings.Where(healing => healing.Number > last).Take(CopyLimits.MaxCids).ToList();
            if (healings.Count == 0)
                return;
            var number = new byte[sizeof(long)];
            BinaryPrimitives.WriteInt64LittleEndian(number, healings.Max(static healing => healing.Number));
            using var batch = new WriteBatch();
            batch.Put(GetKey(peer), number);
            consensus.State.Journal.Append(batch, [.. Describe(peer, healings)]);
        }
    }

    private static byte[] GetKey(PeerId peer) => [.. ObserverKeys.Healings, .. peer.Bytes];

    private long ReadLastNumber(PeerId peer) =>
        consensus.State.Database.GetBytes(GetKey(peer)) is { } row ? BinaryPrimitives.ReadInt64LittleEndian(row) : 0;

    private IEnumerable<JournalEntry> Describe(PeerId peer, List<V1.Healing> healings)
    {
        var name = metrics.PingOf(peer).PeerName;
        using var snapshot = consensus.State.CreateSnapshot();
        foreach (var healing in healings)
        {
            var message = new Event { Type = EventTypes.PinHealed, Peer = peer.ToString(), PeerName = name, Reason = healing.Damage };
            if (Cid.TryFromBytes(healing.Cid.Span, out var cid, out _) && snapshot.Find(cid) is { } pin
                && !snapshot.Uploads.IsOnlyPiece(pin))
            {
                yield return message.WithPin(pin).ToEntry();
            }
        }
    }
}
