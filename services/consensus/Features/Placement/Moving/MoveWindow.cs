using Cluster.Consensus.Census;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>
/// The transfers in progress, at most <c>concurrent_moves</c> slots for each receiver. Small pins share a slot, or the round trips through
/// the pinset would leave the receiver idle. Moves also wait while earlier ones may take the room that they need. Does no I/O. Not
/// thread-safe.
/// </summary>
public sealed class MoveWindow(int slots, Func<PeerId, PeerRoom?> getRoom, TimeProvider timeProvider)
{
    private const int PartsPerSlot = 32;
    private const long PartBytes = 1 << 20;

    /// <summary>Time after which a receiver that reports nothing no longer holds up the pins behind.</summary>
    private static readonly TimeSpan UnknownTimeout = TimeSpan.FromMinutes(1);

    private readonly List<Transfer> _transfers = [];

    /// <summary>The bytes of the transfers that have ended since a report of free space, which therefore does not show them.</summary>
    private readonly Dictionary<PeerId, (long Bytes, long Report)> _received = [];

    private Dictionary<PeerId, long> _parts = [];

    /// <summary>The moves that hold a slot.</summary>
    public IEnumerable<Move> Moves => _transfers.Select(static transfer => transfer.Move).DistinctBy(static move => move.Cid);

    /// <summary>Returns those of some moves that could start together now, preferring the first.</summary>
    public List<Move> SelectFitting(IEnumerable<Move> moves)
    {
        var parts = new Dictionary<PeerId, long>(_parts);
        var rooms = new Dictionary<PeerId, (long? Free, long Promised)>();
        var fitting = new List<Move>();
        foreach (var move in moves)
        {
            if (move.HasSource && move.Receivers.Any(peer => parts.GetValueOrDefault(peer) >= (long)slots * PartsPerSlot))
                continue;

            // A move that is alone has its room, or the planner has other reasons to try.
            if (move.Size > 0 && move.Receivers.Select(FindRoom).Any(room => room.Promised > 0 && room.Promised + move.Size > room.Free))
                continue;
            fitting.Add(move);
            Charge(parts, move, move.Receivers);
            foreach (var peer in move.Receivers)
                rooms[peer] = (FindRoom(peer).Free, FindRoom(peer).Promised + move.Size);
        }

        return fitting;

        (long? Free, long Promised) FindRoom(PeerId peer)
        {
            if (rooms.TryGetValue(peer, out var known))
                return known;
            var room = getRoom(peer);
            var coming = _transfers.Where(transfer => transfer.Receiver == peer).Sum(static transfer => transfer.Move.Size);
            return rooms[peer] = (room?.Bytes, coming + GetUnreportedBytes(peer, room));
        }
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
        foreach (var transfer in _transfers.Where(transfer => GetState(transfer) == CopyState.Good))
        {
            if (getRoom(transfer.Receiver) is { } room)
                _received[transfer.Receiver] = (GetUnreportedBytes(transfer.Receiver, room) + transfer.Move.Size, room.Report);
        }

        var ended = _transfers.RemoveAll(transfer => GetState(transfer) switch
        {
            CopyState.Waiting => false,
            CopyState.Unknown => timeProvider.GetElapsedTime(transfer.StartedAt) >= UnknownTimeout,
            _ => true,
        });
        _parts = [];
        foreach (var transfer in _transfers)
            Charge(_parts, transfer.Move, [transfer.Receiver]);
        return ended > 0;

        CopyState? GetState(Transfer transfer) => pins.GetValueOrDefault(transfer.Move.Cid)?.GetCopy(transfer.Receiver).State;
    }

    private long GetUnreportedBytes(PeerId peer, PeerRoom? room) =>
        _received.TryGetValue(peer, out var received) && received.Report == room?.Report ? received.Bytes : 0;

    private static void Charge(Dictionary<PeerId, long> parts, Move move, IEnumerable<PeerId> receivers)
    {
        var needed = !move.HasSource ? 0 : move.Size == 0 ? PartsPerSlot : Math.Clamp(move.Size / PartBytes, 1, PartsPerSlot);
        foreach (var peer in receivers)
            parts[peer] = parts.GetValueOrDefault(peer) + needed;
    }

    private sealed record Transfer(Move Move, PeerId Receiver, long StartedAt);
}
