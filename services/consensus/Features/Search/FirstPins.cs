using Cluster.Model;
using Cluster.Pinset.Search;
using Ipld;

namespace Cluster.Consensus.Search;

/// <summary>Keeps the first pins of a range, out of any number that come in another order. Not thread-safe.</summary>
internal sealed class FirstPins(PinIndex index, IndexRange range, int capacity)
{
    private readonly PriorityQueue<Cid, byte[]> _lastFirst = new(Comparer<byte[]>.Create((first, second) => range.Compare(second, first)));

    public void Add(Pin pin)
    {
        if (index.GetKey(pin) is not { } key || !range.Contains(key))
            return;
        if (_lastFirst.Count < capacity)
            _lastFirst.Enqueue(pin.Cid, key);
        else
            _lastFirst.EnqueueDequeue(pin.Cid, key);
    }

    public List<(Cid Cid, byte[] Key)> ToList() =>
        [.. _lastFirst.UnorderedItems.OrderByDescending(item => item.Priority, _lastFirst.Comparer)];
}
