using Cluster.Hosting.Workers;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Folders;

/// <summary>
/// Lets the changes of a folder begin one after the other, so that they rarely have to be applied again and a distant peer gets its share.
/// A turn is no lock, because the commit checks the parent. Thread-safe.
/// </summary>
internal sealed class FolderTurns(TimeProvider timeProvider)
{
    /// <summary>Shorter than the time limit of the call between peers.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly Dictionary<FolderKey, Line> _lines = [];

    /// <summary>Waits for a turn, which ends by itself after its length. Returns false if it has not come yet.</summary>
    public async Task<bool> TryBeginAsync(FolderKey folder, string id, TimeSpan length, CancellationToken cancellationToken)
    {
        var turn = new Turn(id, length);
        lock (_lock)
        {
            if (!_lines.TryGetValue(folder, out var line))
                _lines[folder] = line = new();
            if (line.First?.Value.Id == id)
                return true;
            line.AddLast(turn);
            StartFirst(folder, line);
        }

        using var deadline = new Deadline(MaxWait, timeProvider, cancellationToken);
        await turn.Started.Task.WaitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!deadline.Token.IsCancellationRequested)
            return true;
        End(folder, id);
        return false;
    }

    /// <summary>Ends a turn, or the wait for it. It does nothing if that has ended already.</summary>
    public void End(FolderKey folder, string id)
    {
        lock (_lock)
        {
            if (_lines.GetValueOrDefault(folder) is not { } line || line.FirstOrDefault(each => each.Id == id) is not { } turn)
                return;
            turn.Timer?.Dispose();
            line.Remove(turn);
            StartFirst(folder, line);
        }
    }

    private void StartFirst(FolderKey folder, Line line)
    {
        if (line.First?.Value is not { } first)
            _lines.Remove(folder);
        else if (first.Started.TrySetResult())
            first.Timer = timeProvider.CreateTimer(_ => End(folder, first.Id), null, first.Length, Timeout.InfiniteTimeSpan);
    }

    private sealed class Line : LinkedList<Turn>;

    private sealed class Turn(string id, TimeSpan length)
    {
        public string Id => id;

        public TimeSpan Length => length;

        public TaskCompletionSource Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ITimer? Timer { get; set; }
    }
}
