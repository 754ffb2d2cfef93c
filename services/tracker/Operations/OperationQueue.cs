namespace Cluster.Tracker.Operations;

/// <summary>
/// The operations of one owner that wait for their turn. Sources take turns, and in a long queue the newest operation does so regularly, so
/// one pin does not wait for a hundred thousand earlier ones. Otherwise the oldest is first. Cancelled operations stay in place until they
/// are reached or outnumber the others, so that cancelling is cheap and memory follows the number of waiting operations.
/// </summary>
internal sealed class OperationQueue
{
    /// <summary>In a shorter queue no operation waits long.</summary>
    internal const int LongQueue = 100;

    /// <summary>One of this many operations of a long queue is the newest.</summary>
    internal const int NewestShare = 4;

    private readonly Dictionary<ulong, Lane> _lanes = [];
    private readonly Queue<Lane> _turns = new();
    private readonly Stack<Operation> _first = new();
    private int _queued;
    private int _dead;
    private int _sinceNewest;

    /// <summary>Operations that wait.</summary>
    public int Count => _first.Count + _queued - _dead;

    public void Enqueue(Operation operation)
    {
        if (!_lanes.TryGetValue(operation.Facts.Source, out var lane))
        {
            _lanes[operation.Facts.Source] = lane = new Lane(operation.Facts.Source);
            _turns.Enqueue(lane);
        }

        lane.Add(operation);
        _queued++;
    }

    /// <summary>Puts back what has already had its turn.</summary>
    public void EnqueueFirst(Operation operation) => _first.Push(operation);

    /// <summary>Call after an operation that waits here has been cancelled.</summary>
    public void OnCancelled()
    {
        _dead++;
        if (_dead > 64 && _dead > Count)
            Compact();
    }

    public bool TryDequeue(out Operation operation)
    {
        while (_first.TryPop(out operation!) || TryTake(out operation))
        {
            if (!operation.Cancelled)
                return true;
            _dead--;
        }

        return false;
    }

    private bool TryTake(out Operation operation)
    {
        operation = null!;
        if (!_turns.TryDequeue(out var lane))
            return false;
        var newest = Count > LongQueue && ++_sinceNewest >= NewestShare;
        if (newest)
            _sinceNewest = 0;
        operation = newest ? lane.TakeNewest() : lane.TakeOldest();
        _queued--;
        if (lane.Count > 0)
            _turns.Enqueue(lane);
        else
            _lanes.Remove(lane.Source);
        return true;
    }

    private void Compact()
    {
        var living = _first.Concat(_turns.SelectMany(lane => lane.Items)).Where(operation => !operation.Cancelled).ToArray();
        _first.Clear();
        _turns.Clear();
        _lanes.Clear();
        _queued = _dead = 0;
        foreach (var operation in living)
            Enqueue(operation);
    }

    /// <summary>The operations of one source, in a ring buffer that is taken from at both ends.</summary>
    private sealed class Lane(ulong source)
    {
        private Operation?[] _items = new Operation?[4];
        private int _head;

        public ulong Source => source;

        public int Count { get; private set; }

        public IEnumerable<Operation> Items => Enumerable.Range(0, Count).Select(i => _items[(_head + i) % _items.Length]!);

        public void Add(Operation operation)
        {
            if (Count == _items.Length)
            {
                var larger = new Operation?[Count * 2];
                for (var i = 0; i < Count; i++)
                    larger[i] = _items[(_head + i) % Count];
                (_items, _head) = (larger, 0);
            }

            _items[(_head + Count++) % _items.Length] = operation;
        }

        public Operation TakeOldest()
        {
            var at = _head;
            _head = (_head + 1) % _items.Length;
            return Take(at);
        }

        public Operation TakeNewest() => Take((_head + Count - 1) % _items.Length);

        private Operation Take(int at)
        {
            var operation = _items[at]!;
            _items[at] = null;
            Count--;
            return operation;
        }
    }
}
