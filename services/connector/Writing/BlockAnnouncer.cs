using System.Threading.Channels;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Writing;

/// <summary>
/// Has Kubo announce the blocks that the peer has written, as it does with its own under <c>Provide.Strategy=all</c>. No upload waits for
/// that. A block that is left out here is announced with all others at the next <c>Provide.DHT.Interval</c>. Thread-safe.
/// </summary>
internal sealed class BlockAnnouncer(Func<IEnumerable<Cid>, CancellationToken, Task> announceAsync, ILogger logger) : BackgroundService
{
    internal const int MaxBlocksPerRequest = 512;

    private const int MaxQueuedRequests = 128;

    private readonly Channel<Cid[]> _queue = Channel.CreateBounded<Cid[]>(MaxQueuedRequests);

    /// <summary>Whether the running Kubo would announce each new block, and can be told to.</summary>
    public bool IsEnabled { get; set; }

    public void Add(IReadOnlyList<Cid> blocks)
    {
        if (IsEnabled && !blocks.Chunk(MaxBlocksPerRequest).All(_queue.Writer.TryWrite))
            WritingLog.NotAnnounced(logger, "too many blocks are waiting");
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await foreach (var blocks in _queue.Reader.ReadAllAsync(stoppingToken))
        {
            try
            {
                await announceAsync(blocks, stoppingToken);
            }
            catch (KuboException error)
            {
                WritingLog.NotAnnounced(logger, error.Message);
            }
        }
    }
}
