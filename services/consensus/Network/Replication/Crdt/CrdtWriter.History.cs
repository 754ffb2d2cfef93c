using System.Threading.Channels;
using Crdt;

namespace Cluster.Consensus.CrdtReplication;

/// <content>The commit thread's part in bounding the history. Internal members are thread-safe.</content>
internal sealed partial class CrdtWriter
{
    private const long SuggestedHistoryBytes = 256 << 20;

    /// <summary>Ten times the size of a usual pin in a node.</summary>
    private const long MaxHistoryBytesPerPin = 2000;

    private readonly Channel<bool> _foundMissing =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    private volatile TaskCompletionSource? _stateDue;
    private ulong _height;
    private bool _hasSuggestedLimit;

    internal ClockJumpDetector? ClockJumps { get; init; }

    internal Func<Guid> CreateWriterId { get; init; } = Guid.NewGuid;

    /// <summary>Returns whether a write removes earlier additions of its key; null without a limit of the history.</summary>
    internal Func<bool>? ReplacesAdditions { get; init; }

    /// <summary>The height of the heads at the last write.</summary>
    internal ulong Height => Volatile.Read(ref _height);

    /// <summary>Completes when no state merge is due or running.</summary>
    internal Task WhenStateMerged => _stateDue?.Task ?? Task.CompletedTask;

    /// <summary>Waits for a write that leaves nodes missing, and returns whether the replica was empty before it.</summary>
    internal ValueTask<bool> WaitForMissingAsync(CancellationToken cancellationToken) => _foundMissing.Reader.ReadAsync(cancellationToken);

    /// <summary>Holds back removals and automatic writes, or lets them go on. One caller at a time.</summary>
    internal void SetStateDue(bool isDue)
    {
        if (isDue)
        {
            _stateDue ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
        else if (_stateDue is { } due)
        {
            _stateDue = null;
            _inbox.SignalWriter();
            due.SetResult();
        }
    }

    /// <summary>Runs an action in the next transaction and completes after its commit. It may run again if that fails.</summary>
    internal Task RunAsync(Action<MerkleCrdt, ICrdtTransaction, CrdtOutput> action, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var step = new CrdtInput.Step(action, new(TaskCreationOptions.RunContinuationsAsynchronously));
        _inbox.Add(step);
        _inbox.SignalWriter();
        return step.Done.Task.WaitAsync(cancellationToken);
    }

    private void PrepareCore()
    {
        if (ClockJumps?.HasJumped() == true || _core.Writer == Guid.Empty)
            _core.Writer = CreateWriterId();
        _core.IsExpectingState = _stateDue is not null;
    }

    /// <summary>Publishes the result of a write, before <see cref="Heads"/> shows it.</summary>
    private void PublishHistory()
    {
        Volatile.Write(ref _height, _core.MaxHeight);
        if (_core.Missing.Count > 0)
            _foundMissing.Writer.TryWrite(_heads.Length == 0);
    }

    private void SuggestLimit(ICrdtTransaction set)
    {
        if (ReplacesAdditions is not null || _hasSuggestedLimit)
            return;
        var (pins, bytes) = (_store.Totals.Count, BlockHistory.Read(set).Bytes);
        _hasSuggestedLimit = bytes > Math.Max(SuggestedHistoryBytes, (long)pins * MaxHistoryBytesPerPin);
        if (_hasSuggestedLimit)
            HistoryLog.LimitSuggested(_logger, pins, bytes, SuggestedHistoryBytes);
    }
}
