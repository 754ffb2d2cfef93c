using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Ipld;

namespace Libp2p.Bitswap;

/// <summary>
/// Fetches related blocks, such as those of one DAG. Peers that had one of them are asked first for the next, and share the work.
/// Thread-safe.
/// </summary>
public sealed class BitswapSession
{
    private readonly BitswapExchange _exchange;
    private readonly SessionPeers _peers = new();

    internal BitswapSession(BitswapExchange exchange, IEnumerable<PeerId> announcedBy)
    {
        _exchange = exchange;
        _peers.Peers.UnionWith(announcedBy);
    }

    /// <summary>Gets a block, from the store or from another peer. Waits until some peer has it: pass a deadline.</summary>
    /// <exception cref="ArgumentException">The CID is undefined, or longer than peers accept.</exception>
    /// <exception cref="OperationCanceledException">The token was cancelled, or the exchange disposed.</exception>
    public Task<ReadOnlyMemory<byte>> GetAsync(Cid cid, CancellationToken cancellationToken = default) => _exchange.GetAsync(cid, _peers, cancellationToken);

    /// <summary>Fetches many blocks and returns them in order of arrival. <see cref="BitswapOptions.SessionWindow"/> limits concurrent requests.</summary>
    public async IAsyncEnumerable<Block> GetManyAsync(IEnumerable<Cid> cids, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var arrived = Channel.CreateBounded<Block>(_exchange.Options.SessionWindow);
        var fetching = FetchAsync(cids, arrived.Writer, stop.Token);
        try
        {
            await foreach (var block in arrived.Reader.ReadAllAsync(cancellationToken)) yield return block;
        }
        finally
        {
            await stop.CancelAsync();
            await fetching;
        }
    }

    private async Task FetchAsync(IEnumerable<Cid> cids, ChannelWriter<Block> arrived, CancellationToken cancellationToken)
    {
        try
        {
            var parallel = new ParallelOptions { MaxDegreeOfParallelism = _exchange.Options.SessionWindow, CancellationToken = cancellationToken };
            await Parallel.ForEachAsync(cids, parallel, async (cid, token) => await arrived.WriteAsync(new Block(cid, await GetAsync(cid, token)), token));
            arrived.Complete();
        }
        catch (Exception failure)
        {
            // The reader gets it.
            arrived.Complete(failure);
        }
    }
}
