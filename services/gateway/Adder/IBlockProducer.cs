using Ipld;

namespace Cluster.Gateway.Adder;

/// <summary>One kind of upload. It passes the blocks of a request to its session, and says in the end what it wants kept.</summary>
internal interface IBlockProducer : IBlockSink, IAsyncDisposable
{
    UploadSession Session { get; }

    /// <summary>The roots that are known so far.</summary>
    IReadOnlyList<Cid> Roots { get; set; }

    /// <summary>Waits until the blocks are stored, and commits the roots.</summary>
    ValueTask FinishAsync(CancellationToken cancellationToken);
}
