namespace Cluster.Consensus.CrdtReplication;

/// <summary>
/// Queue of inputs for the commit thread, in order of arrival. Announcements are bounded: the oldest is dropped, because a later one of the same author covers
/// it and all are repeated. Blocks are bounded by the fetcher.
/// </summary>
/// <param name="ring">Wakes the commit thread.</param>
internal sealed class CrdtInputQueue(Action ring)
{
    /// <summary>Announcements that may wait.</summary>
    internal const int MaxPendingHeads = 1024;

    private readonly Lock _lock = new();
    private readonly LinkedList<CrdtInput> _waiting = new();
    private readonly Queue<LinkedListNode<CrdtInput>> _announcements = new();
    private bool _closed;

    /// <summary>Adds an input; false when an announcement had to go for it.</summary>
    internal bool Add(CrdtInput input)
    {
        lock (_lock)
        {
            if (_closed)
            {
                Reject(input);
                return true;
            }

            var node = _waiting.AddLast(input);
            if (input is not CrdtInput.HeadsReceived)
                return true;
            _announcements.Enqueue(node);
            if (_announcements.Count <= MaxPendingHeads)
                return true;
            _waiting.Remove(_announcements.Dequeue());
            return false;
        }
    }

    /// <summary>Wakes the thread that commits.</summary>
    internal void SignalWriter() => ring();

    /// <summary>Removes inputs of approximately the given size; a replacement is returned alone.</summary>
    internal List<CrdtInput> Dequeue(int bytes, out bool more)
    {
        var taken = new List<CrdtInput>();
        lock (_lock)
        {
            while (bytes > 0 && _waiting.First is { } first)
            {
                var replaces = first.Value is CrdtInput.ReplaceState;
                if (replaces && taken.Count > 0)
                    break;
                _waiting.RemoveFirst();
                if (first.Value is CrdtInput.HeadsReceived)
                    _announcements.Dequeue();
                taken.Add(first.Value);
                bytes -= first.Value.Size;
                if (replaces)
                    break;
            }

            more = _waiting.Count > 0;
        }

        return taken;
    }

    /// <summary>Rejects queued inputs: waiting callers get an error.</summary>
    internal void Close()
    {
        lock (_lock)
        {
            _closed = true;
            foreach (var input in _waiting)
                Reject(input);
            _waiting.Clear();
            _announcements.Clear();
        }
    }

    private static void Reject(CrdtInput input)
    {
        if (input is CrdtInput.ReplaceState replace)
            replace.Done.TrySetException(new ClusterException(ClusterErrorKind.Unavailable, "shutting down. The state was not replaced"));
    }
}
