using Cluster.Hosting.Workers;
using Cluster.Pinset;
using Cluster.Pinset.Journal;

namespace Cluster.Consensus.Events;

/// <summary>The readers of events about copies. Counting costs requests to all peers, so mainly readers cause it. Thread-safe.</summary>
internal sealed class CopyDemand(PinStore state, TimeProvider timeProvider)
{
    /// <summary>Bridges reconnections, and the time between the pages of a reader that polls.</summary>
    private static readonly TimeSpan InterestTtl = TimeSpan.FromMinutes(5);

    private readonly Lock _lock = new();
    private int _readers;
    private DateTimeOffset _until;
    private JournalPosition _start;

    public Signal Signal { get; } = new();

    /// <summary>The end of the journal when the demand began; null if there is none.</summary>
    public JournalPosition? Start
    {
        get
        {
            lock (_lock)
                return _readers > 0 || timeProvider.GetUtcNow() < _until ? _start : null;
        }
    }

    /// <summary>Counts a reader until the result is disposed of.</summary>
    public IDisposable Register()
    {
        lock (_lock)
        {
            _start = Start ?? state.Journal.End;
            _readers++;
        }

        Signal.Set();
        return new Interest(this);
    }

    private void Release()
    {
        lock (_lock)
        {
            _readers = _readers - 1;
            _until = timeProvider.GetUtcNow() + InterestTtl;
        }
    }

    private sealed class Interest(CopyDemand demand) : IDisposable
    {
        public void Dispose() => demand.Release();
    }
}
