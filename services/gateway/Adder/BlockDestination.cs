using System.Collections.Concurrent;
using Cluster.Contracts.V1;
using Google.Protobuf;

namespace Cluster.Gateway.Adder;

/// <summary>
/// One or several peers that receive the blocks of an add over one stream. The queue of the stream is bounded; if it is full, the add waits.
/// </summary>
internal abstract class BlockDestination(IReadOnlyList<ByteString> peers) : IAsyncDisposable
{
    private readonly ConcurrentDictionary<ByteString, DestinationError> _failures = new();
    private readonly ConcurrentQueue<ByteString> _pinned = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly ConcurrentQueue<Task> _drops = new();
    private Task _sendTask = Task.CompletedTask;

    /// <summary>Peers that have failed, with the reason.</summary>
    public IEnumerable<(ByteString Peer, DestinationError Error)> Failures => _failures.Select(failure => (failure.Key, failure.Value));

    /// <summary>Peers that have pinned the blocks.</summary>
    public IEnumerable<ByteString> PinnedPeers => _pinned;

    /// <summary>Whether at least one peer has not failed.</summary>
    public bool HasActivePeer => _failures.Count < peers.Count;

    /// <summary>The peers of the stream.</summary>
    public IReadOnlyList<ByteString> Peers => peers;

    /// <summary>Returns the progress of the peers that have not failed, as far as it is known.</summary>
    public IEnumerable<KeyValuePair<ByteString, DestinationProgress>> ReadProgress()
    {
        foreach (ByteString peer in peers)
            if (!_failures.ContainsKey(peer) && GetProgress(peer) is { } progress) yield return new(peer, progress);
    }

    /// <summary>Opens the stream.</summary>
    public void Start(CancellationToken cancellationToken) => _sendTask = RunAsync(cancellationToken);

    /// <summary>Queues a block, and releases it when it is sent. Waits while the queue is full.</summary>
    public abstract ValueTask PutAsync(SharedBlock block, CancellationToken cancellationToken);

    /// <summary>Waits until all blocks are stored, or all peers have failed.</summary>
    /// <param name="end">Tells the peers what to pin.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task FinishAsync(UploadEnd end, CancellationToken cancellationToken)
    {
        await CompleteAsync(end, cancellationToken);
        await _sendTask.WaitAsync(cancellationToken);
    }

    /// <summary>Stops sending to a peer that is too slow. Must not be called after the disposal has begun.</summary>
    public void Drop(ByteString peer)
    {
        if (_failures.TryAdd(peer, DestinationError.Dropped)) _drops.Enqueue(HasActivePeer ? DropOneAsync(peer) : _stopping.CancelAsync());
    }

    /// <inheritdoc/>
    public virtual async ValueTask DisposeAsync()
    {
        if (!_sendTask.IsCompleted) await _stopping.CancelAsync();
        await _sendTask;
        if (!_drops.IsEmpty) await Task.WhenAll(_drops);
        _stopping.Dispose();
    }

    /// <summary>Returns the progress of a peer; null if it is unknown.</summary>
    protected abstract DestinationProgress? GetProgress(ByteString peer);

    /// <summary>Stops sending to a peer while the stream goes on for others.</summary>
    protected virtual Task DropOneAsync(ByteString peer) => throw new InvalidOperationException("the stream has only one peer");

    /// <summary>Sends the queued blocks until <see cref="CompleteAsync"/> was called.</summary>
    /// <returns>The error, or null.</returns>
    protected abstract Task<DestinationError?> SendAllAsync(CancellationToken cancellationToken);

    /// <summary>Marks the end of the blocks.</summary>
    protected abstract ValueTask CompleteAsync(UploadEnd end, CancellationToken cancellationToken);

    /// <summary>Ends the queue, releases what is in it, and refuses further blocks.</summary>
    protected abstract void Close();

    /// <summary>Whether a peer has confirmed all blocks while others of this stream have not.</summary>
    protected virtual bool HasStoredAll(ByteString peer) => false;

    /// <summary>Records that a peer has failed. The first reason counts.</summary>
    protected void Failed(ByteString peer, DestinationError reason) => _failures.TryAdd(peer, reason);

    /// <summary>Records that a peer has pinned the blocks.</summary>
    protected void MarkPinned(ByteString peer) => _pinned.Enqueue(peer);

    private void FailAll(DestinationError reason)
    {
        foreach (ByteString peer in peers)
            if (!HasStoredAll(peer)) Failed(peer, reason);
    }

    /// <summary>Runs the stream. Errors are recorded, and further blocks are dropped.</summary>
    private async Task RunAsync(CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _stopping.Token);
        try
        {
            if (await SendAllAsync(ending.Token) is { } error) FailAll(error);
        }
        catch (OperationCanceledException)
        {
            FailAll(new("cancelled"));
        }
        finally
        {
            Close();
        }
    }
}
