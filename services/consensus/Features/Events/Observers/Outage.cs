using System.Buffers.Binary;
using Cluster.Pinset;
using Cluster.Pinset.Journal;
using Cluster.Pinset.Records;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Events;

/// <summary>The effect of a peer's absence on the pinset.</summary>
/// <param name="Pins">The pins that had a copy on the peer.</param>
/// <param name="NeedsRepair">Whether one of them was seen to lack a copy that another peer can make.</param>
internal readonly record struct Outage(long Pins, bool NeedsRepair)
{
    /// <summary>Counts the pins of a peer that has just gone away, in one pass over the pinset.</summary>
    /// <param name="state">The pinset.</param>
    /// <param name="peer">The peer.</param>
    /// <param name="since">The time of its last ping.</param>
    /// <param name="cancellationToken">Cancels the pass.</param>
    public static Outage Measure(PinStore state, PeerId peer, DateTimeOffset since, CancellationToken cancellationToken)
    {
        using var snapshot = state.CreateSnapshot();
        long held = 0;
        using (var pins = snapshot.List(new PinFilter { PinnedBy = peer, OmitsPieces = true }))
        {
            for (; pins.MoveNext(); held++)
                cancellationToken.ThrowIfCancellationRequested();
        }

        // The coordinator may have noticed the silence earlier, and has then taken pins off the peer.
        var replaced = state.Journal.ListBackFrom(state.Journal.End).TakeWhile(entry => entry.Time >= since)
            .Where(entry => entry.Kind == JournalKind.Moved && HolderChange.Read(entry.Body.Span).Sources.Contains(peer))
            .Select(static entry => Cid.FromBytes(new PinRecordView(entry.Body.Span).Cid)).Distinct()
            .LongCount(cid => snapshot.Find(cid) is { } pin && pin.IsRemoteFor(peer) && pin.ReplacedPeers.Contains(peer));
        return new(held + replaced, NeedsRepair: replaced > 0);
    }

    public static byte[] GetKey(PeerId peer) => [.. ObserverKeys.Outages, .. peer.Bytes];

    public static Outage Parse(ReadOnlySpan<byte> row) => new(BinaryPrimitives.ReadInt64LittleEndian(row), row[sizeof(long)] != 0);

    public byte[] ToBytes()
    {
        var row = new byte[sizeof(long) + 1];
        BinaryPrimitives.WriteInt64LittleEndian(row, Pins);
        row[^1] = NeedsRepair ? (byte)1 : (byte)0;
        return row;
    }
}
