using System.Text.Json;
using Cluster.Hosting.Lifetime;
using Cluster.Hosting.Workers;
using KuboRpc;

namespace Cluster.Connector.Uploads;

/// <summary>
/// Limits the imports that run in the IPFS daemon at once to those that fit the <see cref="MemoryBudget"/>. Thread-safe.
/// </summary>
/// <remarks>
/// An upload that has begun must not fail for lack of memory, so imports take turns and never time out here. While others wait, an import
/// yields its slot when its sender is idle or its turn is over. A slow client therefore blocks no other, and two uploads that each hold a
/// slot on one peer and wait for one on the other cannot deadlock.
/// </remarks>
/// <param name="memory">The budget of this machine.</param>
/// <param name="readSettingsAsync">Returns the section <c>Import</c> of the IPFS daemon's configuration as JSON.</param>
/// <param name="timeProvider">Measures the turns.</param>
/// <param name="logger">Logs why the settings cannot be read.</param>
public sealed class ImportSlots(
    MemoryBudget memory, Func<CancellationToken, Task<string>> readSettingsAsync, TimeProvider timeProvider, ILogger logger)
{
    /// <summary>The time in which every waiting import should get a turn. The sender may give up a peer that is quiet for longer.</summary>
    internal static readonly TimeSpan Round = TimeSpan.FromSeconds(8);

    // A turn ends with a pin, which is not worth making for a few blocks.
    private static readonly TimeSpan MinTurn = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SettingsTtl = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan SettingsTimeout = TimeSpan.FromSeconds(3);

    private readonly Lock _lock = new();
    private readonly LinkedList<TaskCompletionSource<Slot>> _queue = [];
    private int _capacity = memory.GetImports(ImportBatch.DefaultBytes);
    private int _running;
    private int _yielding;
    private long? _settingsReadAt;

    /// <summary>Waits for a slot, in the order of arrival.</summary>
    public async Task<Slot> EnterAsync(CancellationToken cancellationToken)
    {
        if (TryBeginReadingSettings())
            await ReadSettingsAsync(cancellationToken);
        var admitted = new TaskCompletionSource<Slot>(TaskCreationOptions.RunContinuationsAsynchronously);
        LinkedListNode<TaskCompletionSource<Slot>> entry;
        lock (_lock)
        {
            entry = _queue.AddLast(admitted);
            Admit();
        }

        await using (cancellationToken.Register(() => Leave(entry, cancellationToken)))
            return await admitted.Task;
    }

    /// <summary>A lone import always fits, so it is spared the request for the settings.</summary>
    private bool TryBeginReadingSettings()
    {
        lock (_lock)
        {
            if (_running == 0 || (_settingsReadAt is { } at && timeProvider.GetElapsedTime(at) < SettingsTtl))
                return false;
            _settingsReadAt = timeProvider.GetTimestamp();
            return true;
        }
    }

    private async Task ReadSettingsAsync(CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(SettingsTimeout, timeProvider, cancellationToken);
        try
        {
            using var settings = JsonDocument.Parse(await readSettingsAsync(deadline.Token));
            lock (_lock)
            {
                _capacity = memory.GetImports(ImportBatch.GetBytes(settings.RootElement));
                Admit();
            }
        }
        catch (Exception error) when (error is KuboException || (error is OperationCanceledException && deadline.HasExpired))
        {
            // An old IPFS daemon lacks the section, and a proxy may forbid the request.
            ConnectorLog.ImportSettingsNotRead(logger, error.Message);
        }
    }

    private void Admit()
    {
        while (_running < _capacity && _queue.First is { } next)
        {
            _queue.RemoveFirst();
            _running++;
            next.Value.SetResult(new Slot(this, timeProvider.GetTimestamp()));
        }
    }

    private void Leave(LinkedListNode<TaskCompletionSource<Slot>> entry, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if (entry.List is null)
                return;
            _queue.Remove(entry);
            entry.Value.SetCanceled(cancellationToken);
        }
    }

    private bool TryBeginYielding(long admittedAt, bool isIdle)
    {
        lock (_lock)
        {
            // Only as many imports yield as there are others to take their slots.
            if (_queue.Count <= _yielding)
                return false;
            var turn = Round * Math.Min(1, (double)_capacity / _queue.Count);
            if (!isIdle && timeProvider.GetElapsedTime(admittedAt) < (turn > MinTurn ? turn : MinTurn))
                return false;
            _yielding++;
            return true;
        }
    }

    private void Release(bool wasYielding)
    {
        lock (_lock)
        {
            _running--;
            _yielding -= wasYielding ? 1 : 0;
            Admit();
        }
    }

    /// <summary>The right to keep one request of an import open, until it is disposed. Not thread-safe.</summary>
    public sealed class Slot : IDisposable
    {
        private readonly long _admittedAt;
        private ImportSlots? _slots;
        private bool _isYielding;

        internal Slot(ImportSlots slots, long admittedAt) => (_slots, _admittedAt) = (slots, admittedAt);

        /// <summary>Returns whether the import must end its request, and dispose this slot.</summary>
        /// <param name="isIdle">Whether the import is waiting for its sender.</param>
        public bool MustYield(bool isIdle) => _isYielding = _isYielding || _slots?.TryBeginYielding(_admittedAt, isIdle) == true;

        /// <inheritdoc/>
        public void Dispose()
        {
            _slots?.Release(_isYielding);
            _slots = null;
        }
    }
}
