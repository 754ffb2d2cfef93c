using System.Collections.Concurrent;
using System.Threading.Channels;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Tracker.Operations;
using Grpc.Core;
using Ipld;

namespace Cluster.Tracker.Copies;

/// <summary>Verifies copies in the background, because hashing a large one takes longer than a peer waits. Thread-safe.</summary>
public sealed class CopyVerifier(
    PinTracker tracker, ContentService.ContentServiceClient connector, TimeProvider timeProvider, ILogger logger)
{
    private const int MaxQueued = 16_384;

    // More than one, so that a large copy does not delay all small ones.
    private const int MaxConcurrent = 2;

    private static readonly TimeSpan ErrorDelay = TimeSpan.FromSeconds(5);

    private readonly Channel<Cid> _queue = Channel.CreateBounded<Cid>(MaxQueued);
    private readonly ConcurrentDictionary<Cid, bool> _queued = new();

    /// <summary>Queues a copy. If the queue is full, the next request for its confirmation does so.</summary>
    public void Enqueue(Cid cid)
    {
        if (_queued.TryAdd(cid, true) && !_queue.Writer.TryWrite(cid))
            _queued.TryRemove(cid, out _);
    }

    /// <summary>Runs until it is cancelled.</summary>
    public Task RunAsync(CancellationToken cancellationToken) => Parallel.ForEachAsync(
        _queue.Reader.ReadAllAsync(CancellationToken.None),
        new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrent, CancellationToken = cancellationToken },
        VerifyAsync);

    private async ValueTask VerifyAsync(Cid cid, CancellationToken cancellationToken)
    {
        try
        {
            var startedAt = timeProvider.GetUtcNow();
            if (tracker.View(cid).Pin is not { State: TrackedPinState.Pinned } pin)
                return;
            var request = new VerifyContentRequest { Cid = cid.ToByteString(), Direct = pin.MaxDepth == 0 };
            var deadline = DateTime.UtcNow + tracker.Settings.VerificationTtl;
            var damage = (await connector.VerifyContentAsync(request, null, deadline, cancellationToken)).Damage;
            if (damage.Length > 0)
                CopyLog.Damaged(logger, cid, damage);
            tracker.ReportVerified(cid, new Verification(startedAt, damage));
        }
        catch (RpcException error)
        {
            cancellationToken.ThrowIfCancellationRequested();
            CopyLog.NotVerified(logger, cid, error.Status.Detail);
            await Task.Delay(ErrorDelay, timeProvider, cancellationToken);
        }
        finally
        {
            _queued.TryRemove(cid, out _);
        }
    }
}
