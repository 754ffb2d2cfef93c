using Cluster.Consensus.Census;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>
/// The transfers in progress, at most <c>concurrent_moves</c> slots for each receiver. Small pins share a slot, or the round trips through
/// the pinset would leave the receiver idle. Does no I/O. Not thread-safe.
/// </summary>
public sealed class MoveWindow(int slots, TimeProvider timeProvider)
{
    private const int PartsPerSlot = 32;
    private const long PartBytes = 1 << 20;

    /// <summary>Time after which a receiver that reports nothing no longer holds up the pins behind.</summary>
    private static readonly TimeSpan UnknownTimeout = TimeSpan.FromMinutes(1);

    private readonly List<Transfer> _transfers = [];
    private Dictionary<PeerId, long> _parts = [];

    /// <summary>The moves that hold a slot.</summary>
    public IEnumerable<Move> Moves => _transfers.Select(static transfer => transfer.Move).DistinctBy(static move => move.Cid);

    /// <summary>Returns those of some moves that could start together now, preferring the first.</summary>
    public List<Move> SelectFitting(IEnumerable<Move> moves)
    {
        var parts = new Dictionary<PeerId, long>(_parts);
        var fitting = new List<Move>();
        foreach (var move in moves)
        {
            if (move.HasSource && move.Receivers.Any(peer => parts.GetValueOrDefault(peer) >= (long)slots * PartsPerSlot))
                continue;
            fitting.Add(move);
            Charge(parts, move, move.Receivers);
        }

        return fitting;
    }

    /// <summary>Takes the slots of a started move. One without a source transfers nothing and takes none.</summary>
    public void Add(Move move)
    {
        Charge(_parts, move, move.Receivers);
        if (move.HasSource)
            _transfers.AddRange(move.Receivers.Select(peer => new Transfer(move, peer, timeProvider.GetTimestamp())));
    }

    /// <summary>Frees the slots of receivers that no longer fetch; returns whether there were any.</summary>
    /// <param name="pins">The census of <see cref="Moves"/>.</param>
    public bool Update(IReadOnlyDictionary<Cid, PinCensus> pins)
    {
        var ended = _transfers.RemoveAll(transfer => pins.GetValueOrDefault(transfer.Move.Cid)?.GetCopy(transfer.Receiver).State switch
        {
            CopyState.Waiting => false,
            CopyState.Unknown => timeProvider.GetElapsedTime(transfer.StartedAt) >= UnknownTimeout,
            _ => true,
        });
        _parts = [];
        foreach (var transfer in _transfers)
            Charge(_parts, transfer.Move, [transfer.Receiver]);
        return ended > 0;
    }

    private static void Charge(Dictionary<PeerId, long> parts, Move move, IEnumerable<PeerId> receivers)
    {
        var needed = !move.HasSource ? 0 : move.Size == 0 ? PartsPerSlot : Math.Clamp(move.Size / PartBytes, 1, PartsPerSlot);
        foreach (var peer in receivers)
            parts[peer] = parts.GetValueOrDefault(peer) + needed;
    }

    private sealed record Transfer(Move Move, PeerId Receiver, long StartedAt);
}
