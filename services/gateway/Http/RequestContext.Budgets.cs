using Cluster.Gateway.Budgets;
using Cluster.Gateway.Clients;
using Cluster.Hosting.Lifetime;

namespace Cluster.Gateway.Http;

public sealed partial class RequestContext
{
    // Even a short upload needs the buffers of its parser and of one chunk.
    private const long UploadBufferBytes = 512 << 10;

    private BudgetLease? _lease;
    private BudgetedOutput? _output;

    internal RequestBudgets Budgets { get; init; } = RequestBudgets.Shared;

    internal TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>The time for which this request has to wait, because its user has exceeded its rate.</summary>
    internal TimeSpan RateDelay { get; set; }

    private BudgetLease Lease => _lease ??= new BudgetLease(Budgets, Time, Abort)
    {
        Owner = CurrentCaller.Owner,
        Party = CurrentCaller.Value?.User ?? string.Empty,
    };

    /// <summary>Waits until the rate of the user allows this request.</summary>
    internal Task WaitForRateAsync()
    {
        (var delay, RateDelay) = (RateDelay, TimeSpan.Zero);
        return delay > TimeSpan.Zero ? Task.Delay(delay, Time, Aborted) : Task.CompletedTask;
    }

    /// <inheritdoc cref="BudgetLease.Reserve"/>
    internal void Reserve(long bytes) => Lease.Reserve(bytes);

    /// <inheritdoc cref="BudgetLease.ReserveMessage"/>
    internal void ReserveMessage(long length) => Lease.ReserveMessage(length);

    /// <summary>Reserves the announced length of a body that is read whole, so that a rejection comes before its bytes.</summary>
    internal void ReserveBody(int maxLength) => ReserveMessage(Math.Min(RequestHeaders.ContentLength ?? 0, maxLength));

    /// <summary>Waits until this request may run as one of the concurrent lists.</summary>
    /// <exception cref="LimitException">The peer stays busy.</exception>
    internal ValueTask BeginListAsync() => Lease.EnterAsync(Budgets.Lists, Aborted);

    /// <summary>Waits until this request may run as one of the concurrent uploads. A short one needs less memory.</summary>
    /// <exception cref="LimitException">The peer stays busy.</exception>
    internal ValueTask BeginUploadAsync()
    {
        long queued = Math.Min(RequestHeaders.ContentLength ?? long.MaxValue, MemoryBudget.BytesPerUpload - UploadBufferBytes);
        Lease.Length = RequestHeaders.ContentLength;
        return Lease.EnterUploadAsync(UploadBufferBytes + queued, Aborted);
    }

    /// <summary>Waits until this request may run as one of the concurrent reads of content through the public API.</summary>
    /// <param name="length">The number of bytes to read; 0 if it is unknown.</param>
    /// <exception cref="LimitException">The peer stays busy.</exception>
    internal ValueTask BeginReadAsync(long length = 0)
    {
        Lease.Length = length > 0 ? length : null;
        return Lease.EnterAsync(Budgets.Reads, Aborted);
    }

    /// <summary>
    /// Reserves memory for a large folder until the request ends. A response that has begun can no longer ask the client to come back
    /// later, so it waits for room as long as that takes.
    /// </summary>
    /// <exception cref="LimitException">The peer is busy, and the response has not begun.</exception>
    internal ValueTask ReserveFolderAsync(long bytes) =>
        Lease.ReserveFolderAsync(bytes, HasStarted || BytesWritten > 0 ? TimeSpan.MaxValue : TimeSpan.Zero, Aborted);

    /// <summary>Counts this request as one of the concurrent downloads of the content gateway, unless it is counted already.</summary>
    /// <exception cref="LimitException">The peer is busy.</exception>
    internal void BeginDownload()
    {
        if (!Lease.HasSlot)
            Lease.Enter(Budgets.Downloads);
    }

    /// <summary>Releases the memory of a completed request, which an idle connection must not keep.</summary>
    internal void End()
    {
        EndRevocation();
        _lease?.Dispose();
        (_lease, _output, RateDelay) = (null, null, TimeSpan.Zero);
        if (buffer.Capacity > MaxRetainedBufferSize)
            buffer = new PooledBufferWriter(1024);
    }

    /// <summary>Sends a large document in pieces, so that the connection holds no second copy of it.</summary>
    private async ValueTask SendPiecesAsync(ReadOnlyMemory<byte> document)
    {
        for (int start = 0; start < document.Length; start += BudgetLease.FreeBytes)
            await Output.WriteAsync(document.Slice(start, Math.Min(BudgetLease.FreeBytes, document.Length - start)), Aborted);
    }
}
