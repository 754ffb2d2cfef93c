using System.Buffers.Binary;
using System.Diagnostics;
using System.Security.Cryptography;
using Cluster.Consensus.Replication;
using Cluster.Pinset;
using Cluster.Pinset.RaftStore;
using Libp2p;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.RaftReplication;

/// <summary>
/// Commits the operations that wait at this peer as one log entry, one entry after the other: here if it leads, else through the leader. A write whose outcome is
/// unknown is repeated under the same number, so that it takes effect once. The first caller begins on its own thread. Thread-safe.
/// </summary>
internal sealed class RaftWriter(
    PeerId self, RaftNode node, RaftLeaderCalls leader, PinStore store, ILogger logger, Action<IReadOnlyList<StateOperation>>? committed)
    : IAsyncDisposable
{
    /// <summary>Bytes of operations after which a further entry is begun. It is small, because no heartbeat can overtake an entry.</summary>
    internal const int EntryBytes = 64 << 10;

    /// <summary>Time that a committed write waits to be visible at this peer, too.</summary>
    private static readonly TimeSpan VisibilityTimeout = TimeSpan.FromSeconds(2);

    private readonly ulong _session = BinaryPrimitives.ReadUInt64LittleEndian(RandomNumberGenerator.GetBytes(8));
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _lock = new();
    private readonly CommitQueue _waiting = new(CommitQueueOptions.Default);
    private ulong _number;
    private bool _closed;

    /// <summary>Completes when nothing is being written; null if that is so.</summary>
    private TaskCompletionSource? _writing;

    /// <summary>Adds operations; completes with the sequence number of the state's last change when they are committed.</summary>
    /// <param name="operations">Operations to apply in order and atomically.</param>
    /// <param name="values">The form of each in the log.</param>
    /// <exception cref="ClusterException">Too many operations wait, or the peer is stopping.</exception>
    internal Task<ulong> CommitAsync(IReadOnlyList<StateOperation> operations, IReadOnlyList<ReadOnlyMemory<byte>> values)
    {
        if (operations.Count == 0)
            return Task.FromResult(store.Totals.Sequence);
        var request = new CommitRequest(operations, values);
        TaskCompletionSource writing;
        lock (_lock)
        {
            if (_closed)
                throw new ClusterException(ClusterErrorKind.Unavailable, CommitQueueOptions.Default.Closed);
            _waiting.Enqueue(request);
            if (_writing is not null)
                return request.Result;
            _writing = writing = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        // Ends with the last request that waits; all errors go to the requests.
        _ = WriteAllAsync(writing);
        return request.Result;
    }

    /// <summary>Ends writes that wait for a leader, and refuses further ones.</summary>
    public async ValueTask DisposeAsync()
    {
        Task? writing;
        lock (_lock)
        {
            if (_closed)
                return;
            _closed = true;
            writing = _writing?.Task;
        }

        await _stopping.CancelAsync();
        if (writing is not null)
            await writing;
        _stopping.Dispose();
    }

    private async Task WriteAllAsync(TaskCompletionSource writing)
    {
        // The entries are not only those of the request that happens to come first.
        Activity.Current = null;
        var requests = new List<CommitRequest>();
        while (TryDequeue(requests))
        {
            try
            {
                await WriteAsync(requests);
                var sequence = store.Totals.Sequence;
                requests.ForEach(request => request.Complete(sequence));
                if (committed is not null)
                    requests.ForEach(request => committed(request.Operations));
            }
            catch (Exception e)
            {
                // All of them failed for the same reason, and each attempt takes long.
                requests.ForEach(request => request.Fail(e));
            }
        }

        writing.SetResult();
    }

    private bool TryDequeue(List<CommitRequest> requests)
    {
        requests.Clear();
        lock (_lock)
        {
            _waiting.Dequeue(requests);
            if (requests.Count == 0)
                _writing = null;
        }

        return requests.Count > 0;
    }

    private async Task WriteAsync(List<CommitRequest> requests)
    {
        var operations = new List<ReadOnlyMemory<byte>>();
        var bytes = 0;
        foreach (var request in requests)
        {
            // The operations of a request stay together: they take effect together.
            operations.AddRange(request.Values!);
            bytes += request.Values!.Sum(static value => value.Length);
            if (bytes < EntryBytes)
                continue;
            await WriteAsync(operations);
            bytes = 0;
        }

        if (operations.Count > 0)
            await WriteAsync(operations);
    }

    private async Task WriteAsync(List<ReadOnlyMemory<byte>> operations)
    {
        var entry = RaftEntry.Join(self, new RaftWriteId(_session, ++_number), operations);
        operations.Clear();
        try
        {
            await CommitAsync(entry, _stopping.Token);
        }
        catch (OperationCanceledException e) when (_stopping.IsCancellationRequested)
        {
            throw new ClusterException(ClusterErrorKind.Unavailable, "shutting down. Pin could not be committed", e);
        }
        catch (ClusterException e)
        {
            RaftLogMessages.CommitFailed(logger, e.Message);
            throw;
        }
    }

    private async Task CommitAsync(byte[] entry, CancellationToken cancellationToken)
    {
        var answer = await leader.CallAsync(RaftCall.Commit, entry, cancellationToken);
        if (answer.Result == RaftCallResult.Done)
            await node.WaitForApplyAsync(answer.Index, VisibilityTimeout, cancellationToken);
    }
}
