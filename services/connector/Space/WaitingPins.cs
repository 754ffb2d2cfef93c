using Ipld;

namespace Cluster.Connector.Space;

/// <summary>
/// The pins that were rejected for lack of room. It keeps the smallest ones, so that a pin that can never fit does not hide one for which
/// room can be made. Thread-safe.
/// </summary>
public sealed class WaitingPins(TimeProvider timeProvider)
{
    private const int MaxPins = 64;

    /// <summary>Longer than the pause between two attempts of the tracker, each of which renews the entry.</summary>
    private static readonly TimeSpan Ttl = TimeSpan.FromMinutes(15);

    private readonly Lock _lock = new();
    private readonly List<(Cid Cid, ulong Bytes, long At)> _pins = [];

    /// <summary>Returns the pins with the bytes that they lack, the smallest first.</summary>
    public IReadOnlyList<(Cid Cid, ulong Bytes)> GetAll()
    {
        lock (_lock)
        {
            _pins.RemoveAll(pin => timeProvider.GetElapsedTime(pin.At) >= Ttl);
            return _pins.ConvertAll(static pin => (pin.Cid, pin.Bytes));
        }
    }

    /// <summary>Notes a rejected pin.</summary>
    public void Add(Cid cid, ulong bytes)
    {
        lock (_lock)
        {
            Remove(cid);
            _pins.Insert(_pins.Count(pin => pin.Bytes <= bytes), (cid, bytes, timeProvider.GetTimestamp()));
            if (_pins.Count > MaxPins)
                _pins.RemoveAt(MaxPins);
        }
    }

    /// <summary>Forgets a pin that is tried again.</summary>
    public void Remove(Cid cid)
    {
        lock (_lock)
        {
            if (_pins.Count > 0)
                _pins.RemoveAll(pin => pin.Cid == cid);
        }
    }
}
