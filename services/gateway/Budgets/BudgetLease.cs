using Cluster.Gateway.Http;

namespace Cluster.Gateway.Budgets;

/// <summary>The part of the budgets that one request holds, and the time for which it has waited for its client. Thread-safe.</summary>
internal sealed class BudgetLease(RequestBudgets budgets, TimeProvider timeProvider, Action abort) : IDisposable
{
    /// <summary>Bytes that a request holds without the budget, so that large requests never keep ordinary ones out.</summary>
    public const int FreeBytes = 64 * 1024;

    /// <summary>Time without progress of the client, after which a request is ended if another one needs its part.</summary>
    public static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(10);

    // An upload's slot covers a message with 1 MiB of content, also in base64.
    private const int SlotMessageBytes = 3 << 19;

    private readonly Lock _lock = new();
    private long _bytes;
    private long _messageBytes;
    private long _progressTime;
    private int _waits;
    private bool _hasFolder;
    private bool _isDisposed;

    /// <summary>Whether the request counts as a list, an upload or a read, which covers its buffers.</summary>
    public bool HasSlot { get; private set; }

    /// <summary>The user of the request, if its role is <c>pin</c>.</summary>
    public string? Owner { get; init; }

    /// <summary>The user of the request, whatever its role. Requests without credentials are one party.</summary>
    public string Party { get => field ?? Owner ?? string.Empty; init; }

    /// <summary>The bytes that the request transfers; null if that is unknown. A short one will soon return its slot.</summary>
    public long? Length { get; set; }

    /// <summary>The reading of a monotonic clock.</summary>
    public TimeSpan Now => timeProvider.GetElapsedTime(0);

    public bool IsStalled => Volatile.Read(ref _waits) > 0 && timeProvider.GetElapsedTime(Volatile.Read(ref _progressTime)) >= StallTimeout;

    /// <summary>Reserves memory until the request ends.</summary>
    /// <exception cref="LimitException">The budget has no room.</exception>
    public void Reserve(long bytes)
    {
        long charged = Interlocked.Add(ref _bytes, bytes) - FreeBytes;
        long limit = budgets.Bytes.GetLimit(this);
        if (charged > limit)
            throw new LimitException(413, $"the request needs more than {limit} bytes of memory: split it");
        if (charged > 0)
            budgets.Bytes.Take(this, Math.Min(bytes, charged));
    }

    /// <summary>
    /// Reserves memory for the received part of a message. Of a request's messages, which are read in turn, the largest counts.
    /// </summary>
    public void ReserveMessage(long length)
    {
        long growth = length - (HasSlot ? SlotMessageBytes : 0) - _messageBytes;
        if (growth <= 0)
            return;
        Reserve(growth);
        _messageBytes += growth;
    }

    /// <summary>Reserves memory for a response. No response is too large by itself: what was accepted can be read.</summary>
    public void ReserveResponse(long bytes) => Reserve(Math.Min(bytes, budgets.Bytes.Capacity / 4));

    /// <summary>Waits for a slot, and keeps it until the request ends.</summary>
    public ValueTask EnterAsync(SharedBudget slots, CancellationToken cancellationToken)
    {
        HasSlot = true;
        return slots.EnterAsync(this, 1, timeProvider, cancellationToken);
    }

    /// <summary>Waits for the slot of an upload and for the memory of its queues, and keeps both until the request ends.</summary>
    public async ValueTask EnterUploadAsync(long bytes, CancellationToken cancellationToken)
    {
        await EnterAsync(budgets.Uploads, cancellationToken);
        await budgets.UploadBytes.EnterAsync(this, bytes, timeProvider, cancellationToken);
    }

    /// <summary>Reserves memory for a large folder until the request ends.</summary>
    /// <exception cref="LimitException">There was no room within the timeout.</exception>
    public ValueTask ReserveFolderAsync(long bytes, TimeSpan timeout, CancellationToken cancellationToken)
    {
        _hasFolder = true;
        return budgets.Folders.GrowAsync(this, bytes, timeout, timeProvider, cancellationToken);
    }

    /// <summary>Takes a slot without waiting, and keeps it until the request ends.</summary>
    /// <exception cref="LimitException">All slots belong to requests that make progress.</exception>
    public void Enter(SharedBudget slots)
    {
        HasSlot = true;
        slots.Take(this, 1);
    }

    /// <summary>Awaits a read from the client or a write to it.</summary>
    public ValueTask<T> WaitForClientAsync<T>(ValueTask<T> transfer) => transfer.IsCompleted ? transfer : WaitAsync(transfer);

    /// <summary>Aborts the request, unless it has ended and its connection may serve another one.</summary>
    public void Evict()
    {
        lock (_lock)
        {
            if (!_isDisposed)
                abort();
        }
    }

    public void Dispose()
    {
        lock (_lock)
            _isDisposed = true;
        if (_bytes > FreeBytes)
            budgets.Bytes.Release(this);
        if (_hasFolder)
            budgets.Folders.Release(this);
        if (!HasSlot)
            return;
        budgets.Lists.Release(this);
        budgets.UploadBytes.Release(this);
        budgets.Uploads.Release(this);
        budgets.Reads.Release(this);
        budgets.Downloads.Release(this);
    }

    private async ValueTask<T> WaitAsync<T>(ValueTask<T> transfer)
    {
        Volatile.Write(ref _progressTime, timeProvider.GetTimestamp());
        Interlocked.Increment(ref _waits);
        try
        {
            return await transfer;
        }
        finally
        {
            Interlocked.Decrement(ref _waits);
        }
    }
}
