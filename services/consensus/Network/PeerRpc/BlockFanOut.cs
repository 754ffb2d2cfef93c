using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Cluster.Consensus.Clients;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Grpc.Core;
using KuboRpc;
using Libp2p;
using Microsoft.Extensions.Logging;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.PeerRpc;

/// <summary>
/// Sends blocks to the IPFS daemons of several peers in parallel. Each has a short queue: the slowest determines the speed. One that fails, or makes no
/// progress while others do, is skipped.
/// </summary>
internal sealed class BlockFanOut : IAsyncDisposable
{
    /// <summary>Bunches of blocks that wait for a destination; a full queue holds the sender back.</summary>
    private const int MaxQueuedBatches = 4;

    /// <summary>Time that a destination can hold up the others.</summary>
    internal static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Time that a destination gets at the end, after another one has stored everything.</summary>
    internal static readonly TimeSpan LagTimeout = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _stopping;
    private readonly List<Destination> _destinations;
    private readonly Signal _news = new();
    private readonly TimeProvider _time;
    private long _bytes;
    private V1.UploadEnd? _end;
    private Task _waitingForLast = Task.CompletedTask;

    /// <param name="peers">The peers and clients of their IPFS daemons.</param>
    /// <param name="time">Source of the time.</param>
    /// <param name="logger">Facility cluster.</param>
    /// <param name="cancellationToken">Cancels sending to all.</param>
    internal BlockFanOut(IEnumerable<(PeerId Peer, IIpfsConnector Daemon)> peers, TimeProvider time, ILogger logger, CancellationToken cancellationToken)
    {
        _time = time;
        _stopping = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _destinations = [.. peers.Select(peer => new Destination(peer.Peer))];
        foreach (var (destination, (_, daemon)) in _destinations.Zip(peers))
            destination.Sending = destination.RunAsync(daemon, () => _end, logger, _news.Set, _stopping.Token);
    }

    /// <summary>Gives blocks to all destinations that have not failed, and releases them; waits while one of them is busy.</summary>
    internal async ValueTask PutAsync(SharedBlocks bunch, CancellationToken cancellationToken)
    {
        try
        {
            if (bunch.Blocks.Count == 0)
                return;
            _bytes += bunch.Blocks.Sum(static block => (long)block.Data.Length);
            foreach (var destination in _destinations)
            {
                if (destination.Failure is null)
                    await PutAsync(destination, bunch, cancellationToken);
            }
        }
        finally
        {
            bunch.Release();
        }
    }

    private async ValueTask PutAsync(Destination destination, SharedBlocks bunch, CancellationToken cancellationToken)
    {
        bunch.Retain();
        var queued = false;
        try
        {
            var writing = destination.Batches.Writer.WriteAsync(bunch, cancellationToken);
            if (!writing.IsCompletedSuccessfully)
                await WaitAsync(destination, writing.AsTask(), cancellationToken);
            queued = true;
        }
        catch (ChannelClosedException)
        {
            // The destination failed meanwhile and reports its error itself.
        }
        finally
        {
            if (!queued)
                bunch.Release();
        }
    }

    private async Task WaitAsync(Destination destination, Task writing, CancellationToken cancellationToken)
    {
        // A long upload pins its blocks every few minutes.
        var limit = StallTimeout + KuboClient.GetPinningTime(_bytes);
        while (!writing.IsCompleted)
        {
            try
            {
                await writing.WaitAsync(limit, _time, cancellationToken);
            }
            catch (TimeoutException)
            {
                // The write can complete between the timeout and this line.
                if (!writing.IsCompleted && _destinations.Exists(other => other != destination && other.Failure is null))
                    await destination.AbandonAsync($"no progress for {limit.TotalSeconds:0} s");
            }
        }

        await writing;
    }

    /// <summary>Marks the end of the blocks.</summary>
    internal void Complete(V1.UploadEnd? end = null)
    {
        _end = end;
        foreach (var destination in _destinations)
            destination.Batches.Writer.TryComplete();
        _waitingForLast = AbandonLastAsync();
    }

    /// <summary>Gives up those that are not done long after another one: an IPFS daemon that is frozen takes blocks and never answers.</summary>
    private async Task AbandonLastAsync()
    {
        try
        {
            // The list loses only the task that has been awaited, so that a success between two looks at it cannot be missed.
            var open = _destinations.Select(static d => d.Sending).ToList();
            while (!_destinations.Exists(static d => d.HasSucceeded))
            {
                if (open.Count == 0)
                    return;
                open.Remove(await Task.WhenAny(open).WaitAsync(_stopping.Token));
            }

            var limit = LagTimeout + KuboClient.GetPinningTime(_bytes, _end?.Roots.Count ?? 0);
            try
            {
                await Task.WhenAll(_destinations.Select(static d => d.Sending)).WaitAsync(limit, _time, _stopping.Token);
            }
            catch (TimeoutException)
            {
                foreach (var last in _destinations.Where(static d => !d.Sending.IsCompleted))
                    await last.AbandonAsync($"no answer for {limit.TotalSeconds:0} s after another peer had stored all blocks");
            }
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // All are given up.
        }
    }

    /// <summary>Reports stored blocks and errors as they occur, until all destinations have ended.</summary>
    internal async Task ReportAsync(Func<V1.NetworkPutBlocksResponse, Task> report, CancellationToken cancellationToken)
    {
        while (true)
        {
            _news.Reset();

            // Read before the news, so that a destination that ends after this line causes another iteration.
            var running = _destinations.Where(d => !d.Sending.IsCompleted).Select(d => d.Sending).ToList();
            var response = new V1.NetworkPutBlocksResponse();
            foreach (var destination in _destinations)
            {
                if (destination.TakeUpdate() is { } told)
                    response.Destinations.Add(told);
            }

            if (response.Destinations.Count > 0)
                await report(response);
            if (running.Count == 0)
                return;
            await Task.WhenAny([_news.WhenSet, .. running]).WaitAsync(cancellationToken);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        foreach (var destination in _destinations)
            destination.Batches.Writer.TryComplete();
        await Task.WhenAll(_destinations.Select(d => d.Sending).Append(_waitingForLast));
        foreach (var destination in _destinations)
            destination.Dispose();
        _stopping.Dispose();
    }

    private sealed class Destination(PeerId peer) : IDisposable
    {
        private readonly Lock _lock = new();
        private readonly CancellationTokenSource _abandoned = new();
        private long _written;
        private bool _failureTold;
        private bool _pinnedUntold;

        internal Channel<SharedBlocks> Batches { get; } = Channel.CreateBounded<SharedBlocks>(
            new BoundedChannelOptions(MaxQueuedBatches) { FullMode = BoundedChannelFullMode.Wait, SingleReader = true, SingleWriter = true });

        internal Task Sending { get; set; } = Task.CompletedTask;

        internal V1.ItemError? Failure { get; private set; }

        internal bool HasSucceeded => Sending.IsCompleted && Failure is null;

        /// <summary>Sends blocks to one destination. Never throws: an error is recorded and reported.</summary>
        internal async Task RunAsync(IIpfsConnector daemon, Func<V1.UploadEnd?> getEnd, ILogger logger, Action tell, CancellationToken cancellationToken)
        {
            await Task.Yield();
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _abandoned.Token);
            try
            {
                var pinned = await daemon.PutBlocksAsync(
                    ReadAsync(ending.Token),
                    getEnd,
                    count =>
                    {
                        Interlocked.Add(ref _written, count);
                        tell();
                    },
                    ending.Token);
                lock (_lock)
                    _pinnedUntold = pinned;
            }
            catch (Exception e)
            {
                lock (_lock)
                    Failure ??= GrpcErrors.ItemOf(e, logger);
            }
            finally
            {
                Batches.Writer.TryComplete();

                // The producer must not be blocked.
                while (Batches.Reader.TryRead(out var bunch))
                    bunch.Release();
            }
        }

        private async IAsyncEnumerable<IReadOnlyList<V1.Block>> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
        {
            await foreach (var bunch in Batches.Reader.ReadAllAsync(cancellationToken))
            {
                try
                {
                    yield return bunch.Blocks;
                }
                finally
                {
                    bunch.Release();
                }
            }
        }

        /// <summary>Stops sending, for a reason that the peer has not reported.</summary>
        internal Task AbandonAsync(string reason)
        {
            lock (_lock)
                Failure ??= new V1.ItemError { Code = (int)StatusCode.DeadlineExceeded, Message = reason };
            return _abandoned.CancelAsync();
        }

        public void Dispose() => _abandoned.Dispose();

        internal V1.NetworkPutBlocksResponse.Types.Destination? TakeUpdate()
        {
            lock (_lock)
            {
                var written = Interlocked.Exchange(ref _written, 0);
                var failed = Failure is not null && !_failureTold;
                var pinned = Interlocked.Exchange(ref _pinnedUntold, false);
                if (written == 0 && !failed && !pinned)
                    return null;
                _failureTold |= failed;
                return new V1.NetworkPutBlocksResponse.Types.Destination
                {
                    Peer = peer.ToByteString(),
                    Written = (uint)written,
                    Pinned = pinned,
                    Error = failed ? Failure : null,
                };
            }
        }
    }
}
