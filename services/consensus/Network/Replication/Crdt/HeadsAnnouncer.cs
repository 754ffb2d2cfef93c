using System.Buffers;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>
/// Publishes broadcasts of heads, and joins those of a rapid series of commits. Each broadcast costs every other peer a signature check,
/// a fetch and a synced write. A commit outside of such a series is announced at once. Thread-safe.
/// </summary>
/// <remarks>
/// A joined broadcast names the nodes of all its parts, so that receivers fetch them together instead of walking down the chain. The
/// parts are simply concatenated, because each is one repeated protobuf field.
/// </remarks>
internal sealed class HeadsAnnouncer : IDisposable
{
    /// <summary>Maximum size of a joined broadcast, which is that of 256 heads.</summary>
    internal const int MaxJoinedBytes = 10 * 1024;

    private readonly Lock _lock = new();
    private readonly SeriesPacer _pacer = new();
    private readonly ArrayBufferWriter<byte> _waiting = new();
    private readonly Action<ReadOnlyMemory<byte>> _publish;
    private readonly TimeProvider _timeProvider;
    private readonly ITimer _timer;
    private int _collected;
    private bool _isPausing;

    /// <param name="publish">Sends a broadcast. It is called under a lock, and must not block.</param>
    /// <param name="timeProvider">Clock.</param>
    public HeadsAnnouncer(Action<ReadOnlyMemory<byte>> publish, TimeProvider timeProvider)
    {
        (_publish, _timeProvider) = (publish, timeProvider);
        _timer = timeProvider.CreateTimer(_ => EndPause(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Publishes a broadcast, at the latest after <see cref="SeriesPacer.Pause"/>.</summary>
    public void Announce(ReadOnlyMemory<byte> message)
    {
        lock (_lock)
        {
            if (_waiting.WrittenCount + message.Length > MaxJoinedBytes)
                PublishWaiting();
            if (_isPausing && message.Length <= MaxJoinedBytes)
                _waiting.Write(message.Span);
            else
                _publish(message);
            _collected++;
            if (!_isPausing)
                PauseIfUseful();
        }
    }

    /// <summary>Drops the waiting broadcasts. Other peers receive the heads when they next connect to this one.</summary>
    public void Dispose() => _timer.Dispose();

    private void EndPause()
    {
        lock (_lock)
        {
            PublishWaiting();
            _isPausing = false;
            if (_collected > 0)
                PauseIfUseful();
        }
    }

    private void PublishWaiting()
    {
        if (_waiting.WrittenCount > 0)
            _publish(_waiting.WrittenSpan.ToArray());
        _waiting.ResetWrittenCount();
    }

    private void PauseIfUseful()
    {
        _isPausing = _pacer.ShouldPause(_collected, _timeProvider.GetUtcNow())
            && _timer.Change(SeriesPacer.Pause, Timeout.InfiniteTimeSpan);
        _collected = 0;
    }
}
