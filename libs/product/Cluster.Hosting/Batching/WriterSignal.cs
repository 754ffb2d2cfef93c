using System.Threading.Channels;

namespace Cluster.Hosting.Batching;

/// <summary>Wakes the writer of a batched stream. Thread-safe, with one waiter.</summary>
internal sealed class WriterSignal
{
    [ThreadStatic]
    private static List<WriterSignal>? _deferred;

    private readonly Channel<bool> _set = Channel.CreateBounded<bool>(1);

    /// <summary>
    /// Defers the signals of this thread until the result is disposed. A writer that woke for the first item of a message would split
    /// it, and so would each further service.
    /// </summary>
    public static Deferral Defer() => new(_deferred is null ? _deferred = [] : null);

    public void Set()
    {
        if (_deferred is not { } deferred)
            _set.Writer.TryWrite(true);
        else if (!deferred.Contains(this))
            deferred.Add(this);
    }

    public ValueTask<bool> WaitAsync(CancellationToken cancellationToken) => _set.Reader.ReadAsync(cancellationToken);

    /// <param name="signals">Null within another deferral.</param>
    internal readonly ref struct Deferral(List<WriterSignal>? signals)
    {
        public void Dispose()
        {
            if (signals is null)
                return;
            _deferred = null;
            foreach (var signal in signals)
                signal.Set();
        }
    }
}
