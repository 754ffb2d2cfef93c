using Libp2p.Transfers;

namespace Libp2p.Muxing;

/// <summary>
/// Decides which waiting stream sends next. The classes are served in their order, and the streams of one class in turn. Each lower class
/// has one of five turns reserved, so that none starves. Does no I/O. Not thread-safe.
/// </summary>
internal sealed class FairQueue
{
    private static readonly TrafficClass[] Turns =
        [TrafficClass.Control, TrafficClass.Control, TrafficClass.Waiting, TrafficClass.Control, TrafficClass.Background];

    private readonly LinkedList<SendTicket>[] _classes = [new(), new(), new()];
    private int _turn;

    public int Count { get; private set; }

    /// <summary>Puts a ticket behind the others of its class.</summary>
    public void Add(SendTicket ticket)
    {
        _classes[(int)ticket.Class].AddLast(ticket.Node);
        Count++;
    }

    public void Remove(SendTicket ticket)
    {
        if (ticket.Node.List is not { } list)
            return;
        list.Remove(ticket.Node);
        Count--;
    }

    /// <summary>Removes and returns the ticket whose turn it is, or null if none waits.</summary>
    public SendTicket? Take()
    {
        if (Count == 0)
            return null;
        var ticket = (_classes[(int)Turns[_turn]].First ?? _classes[0].First ?? _classes[1].First ?? _classes[2].First)!.Value;
        _turn = (_turn + 1) % Turns.Length;
        Remove(ticket);
        return ticket;
    }
}
