using System.Buffers;

namespace Cluster.Storage.Bulk;

/// <summary>Merges the runs of a <see cref="RowSorter"/>. Key and value are valid until the next move. Not thread-safe.</summary>
public sealed class SortedCursor
{
    private readonly PriorityQueue<RunReader, RunReader> _runs;
    private readonly ArrayBufferWriter<byte> _key = new();
    private readonly ArrayBufferWriter<byte> _value = new();
    private RunReader? _first;
    private bool _hasKey;

    internal SortedCursor(IEnumerable<RunReader> runs)
    {
        _runs = new(runs.Where(static run => run.TryReadKey()).Select(static run => (run, run)), RunReader.Order);
        _runs.TryDequeue(out _first, out _);
    }

    /// <summary>The present key.</summary>
    public ReadOnlySpan<byte> Key => _key.WrittenSpan;

    /// <summary>The present value.</summary>
    public ReadOnlySpan<byte> Value => _value.WrittenSpan;

    /// <summary>Moves to the next key; returns false at the end.</summary>
    public bool MoveNext()
    {
        while (_first is { } run)
        {
            var isNew = !_hasKey || !run.Key.SequenceEqual(Key);
            _key.ResetWrittenCount();
            _key.Write(run.Key);
            _hasKey = true;
            run.ReadValue(_value);
            _first = run.TryReadKey() ? _runs.EnqueueDequeue(run, run) : _runs.Count > 0 ? _runs.Dequeue() : null;
            if (isNew)
                return true;
        }

        return false;
    }
}
