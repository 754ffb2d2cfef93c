using Libp2p;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>
/// Reads DAG nodes and their ancestors from one peer as a stream. The data is not validated. The first call sends the request. Not thread-safe; disposing
/// cancels the stream.
/// </summary>
public interface IAncestorReader : IAsyncDisposable
{
    /// <summary>The peer.</summary>
    PeerId Peer { get; }

    /// <summary>Returns the next node; null at the end.</summary>
    /// <exception cref="IOException">The connection was lost, or the peer rejected the request or sent invalid data.</exception>
    /// <exception cref="TimeoutException">The peer sent nothing for too long.</exception>
    ValueTask<ReadOnlyMemory<byte>?> NextAsync(CancellationToken cancellationToken);

    /// <summary>Excludes the peer for a while, because it did not send the requested nodes.</summary>
    void MarkFailed();
}
