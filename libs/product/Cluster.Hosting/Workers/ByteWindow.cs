namespace Cluster.Hosting.Workers;

/// <summary>
/// Holds one producer back by the bytes that it has queued, because a queue that counts items grows with their size. The producer adds an
/// item and then waits, so the window is exceeded by one item at most, and no further item is in memory meanwhile. Thread-safe.
/// </summary>
/// <param name="capacity">The bytes at which the producer waits.</param>
public sealed class ByteWindow(long capacity)
{
    private readonly Signal _released = new();
    private long _bytes;

    /// <summary>Whether the producer must wait.</summary>
    public bool IsFull => Volatile.Read(ref _bytes) >= capacity;

    /// <summary>Counts an item that is about to be queued.</summary>
    public void Add(long bytes) => Interlocked.Add(ref _bytes, bytes);

    /// <summary>Stops counting an item whose memory is free.</summary>
    public void Release(long bytes)
    {
        Interlocked.Add(ref _bytes, -bytes);
        _released.Set();
    }

    /// <summary>Waits until the producer may make its next item.</summary>
    public async ValueTask WaitForRoomAsync(CancellationToken cancellationToken)
    {
        while (IsFull)
            await _released.WaitAsync(cancellationToken);
    }
}
