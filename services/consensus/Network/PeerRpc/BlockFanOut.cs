using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Cluster.Consensus.Clients;
using Cluster.Contracts;
using Cluster.Hosting.Lifetime;
using Cluster.Hosting.Workers;
using Grpc.Core;
using Libp2p;
using Microsoft.Extensions.Logging;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.PeerRpc;

/// <summary>
/// Sends blocks to the IPFS daemons of several peers in parallel. Each has a short queue, so the slowest determines the speed. One that
/// fails is skipped. Only the sender knows which peers it needs, so it decides from the reported progress whether to drop a slow one.
/// </summary>
internal sealed class BlockFanOut : IAsyncDisposable
{
    /// <summary>Bunches of blocks that wait for a destination; a full queue holds the sender back.</summary>
    private const int MaxQueuedBatches = 4;

    /// <summary>A bunch is passed on in parts of about this size, so that a slow destination shows its progress often.</summary>
    private const int PartBytes = 128 * 1024;

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(500);

    private readonly CancellationTokenSource _stopping;
    private readonly List<Destination> _destinations;
    private readonly ByteWindow _window = new(MemoryBudget.UploadWindowBytes);
    private readonly Signal _news = new();
    private readonly TimeProvider _time;
    private V1.UploadEnd? _end;

    /// <param name="peers">The peers and clients of their IPFS daemons.</param>
    /// <param name="time">Source of the time.</param>
    /// <param name="logger">Facility cluster.</param>
    /// <param name="cancellationToken">Cancels sending to all.</param>
    internal BlockFanOut(IEnumerable<(PeerId Peer, IIpfsConnector Daemon)> peers, TimeProvider time, ILogger logger, CancellationToken cancellationToken)
    {
        _time = time;
        _stopping = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _destinations = [.. peers.Select(peer => new Destination(peer.Peer, new(time)))];
        foreach (var (destination, (_, daemon)) in _destinations.Zip(peers))
            destination.Sending = destination.RunAsync(daemon, () => _end, logger, _news.Set, _stopping.Token);
    }

    /// <summary>Whether the reports include the progress of the destinations.</summary>
    internal bool ReportsProgress { get; init; }

    /// <summary>Returns whether the word of a peer on its copy counts.</summary>
    internal Func<PeerId, bool> IsBelieved { get; init; } = static _ => true;

    /// <summary>Gives blocks to all destinations that have not failed, and releases them; waits while one of them is busy.</summary>
    internal async ValueTask PutAsync(SharedBlocks bunch, CancellationToken cancellationToken)
    {
        bunch.CountIn(_window);
        try
        {
            if (bunch.Blocks.Count == 0)
                return;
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

        await _window.WaitForRoomAsync(cancellationToken);
    }

    private static async ValueTask PutAsync(Destination destination, SharedBlocks bunch, CancellationToken cancellationToken)
    {
        bunch.Retain();
        var queued = false;
        try
        {
            await destination.Batches.Writer.WriteAsync(bunch, cancellationToken);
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

    /// <summary>Marks the end of the blocks.</summary>
    internal void Complete(V1.UploadEnd? end = null)
    {
        _end = end;
        foreach (var destination in _destinations)
            destination.Batches.Writer.TryComplete();
    }

    /// <summary>Stops sending to a peer. It may be called at any time, also after the disposal.</summary>
    internal Task DropAsync(PeerId peer) =>
        _destinations.Find(destination => destination.Peer == peer && !destination.Sending.IsCompleted)?.DropAsync() ?? Task.CompletedTask;

    /// <summary>Reports stored blocks and errors as they occur, until all destinations have ended.</summary>
    internal async Task ReportAsync(Func<V1.NetworkPutBlocksResponse, Task> report, CancellationToken cancellationToken)
    {
        using var timer = ReportsProgress ? _time.CreateTimer(_ => _news.Set(), null, ProgressInterval, ProgressInterval) : null;
        var started = _time.GetTimestamp();
        while (true)
        {
            _news.Reset();

            // Read before the news, so that a destination that ends after this line causes another iteration.
            var running = _destinations.Where(d => !d.Sending.IsCompleted).Select(d => d.Sending).ToList();
            var response = new V1.NetworkPutBlocksResponse();
            
            // Most uploads end before their progress matters.
            var withProgress = ReportsProgress && _time.GetElapsedTime(started) >= ProgressInterval / 2;
            foreach (var destination in _destinations)
            {
                if (destination.TakeUpdate(withProgress) is not { } told)
                    continue;
                told.Progress?.Untrusted = !IsBelieved(destination.Peer);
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
        await Task.WhenAll(_destinations.Select(d => d.Sending));
        _stopping.Dispose();
    }

    private sealed class Destination(PeerId peer, DestinationMeter meter)
    {
        private readonly Lock _lock = new();
        private long _written;
        private bool _failureTold;
        private bool _pinnedUntold;

        internal PeerId Peer => peer;

        // It is not disposed, because it has no timer and may be cancelled after the end of the upload.
        private CancellationTokenSource Dropped { get; } = new();

        internal Channel<SharedBlocks> Batches { get; } = Channel.CreateBounded<SharedBlocks>(
            new BoundedChannelOptions(MaxQueuedBatches) { FullMode = BoundedChannelFullMode.Wait, SingleReader = true, SingleWriter = true });

        internal Task Sending { get; set; } = Task.CompletedTask;

        internal V1.ItemError? Failure { get; private set; }

        /// <summary>Sends blocks to one destination. Never throws: an error is recorded and reported.</summary>
        internal async Task RunAsync(IIpfsConnector daemon, Func<V1.UploadEnd?> getEnd, ILogger logger, Action tell, CancellationToken cancellationToken)
        {
            await Task.Yield();
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, Dropped.Token);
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
                meter.End();
                Batches.Writer.TryComplete();

                // The producer must not be blocked.
                while (Batches.Reader.TryRead(out var bunch))
                    bunch.Release();
            }
        }

        private async IAsyncEnumerable<IReadOnlyList<V1.Block>> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
        {
            meter.Rest();
            await foreach (var bunch in Batches.Reader.ReadAllAsync(cancellationToken))
            {
                try
                {
                    for (var next = 0; next < bunch.Blocks.Count;)
                    {
                        var (first, bytes) = (next, 0L);
                        while (next < bunch.Blocks.Count && bytes < PartBytes)
                            bytes += bunch.Blocks[next++].Data.Length;
                        meter.Begin();
                        yield return [.. bunch.Blocks.Take(first..next)];
                        meter.Rest(bytes);
                    }
                }
                finally
                {
                    bunch.Release();
                }
            }

            meter.Begin();
        }

        internal Task DropAsync()
        {
            lock (_lock)
                Failure ??= new V1.ItemError { Code = (int)StatusCode.Cancelled, Message = "the sender has dropped it" };
            return Dropped.CancelAsync();
        }

        internal V1.NetworkPutBlocksResponse.Types.Destination? TakeUpdate(bool withProgress)
        {
            lock (_lock)
            {
                var written = Interlocked.Exchange(ref _written, 0);
                var failed = Failure is not null && !_failureTold;
                var pinned = Interlocked.Exchange(ref _pinnedUntold, false);
                if (written == 0 && !failed && !pinned && !withProgress)
                    return null;
                _failureTold |= failed;
                return new V1.NetworkPutBlocksResponse.Types.Destination
                {
                    Peer = peer.ToByteString(),
                    Written = (uint)written,
                    Pinned = pinned,
                    Error = failed ? Failure : null,
                    Progress = withProgress ? meter.Read() : null,
                };
            }
        }
    }
}
