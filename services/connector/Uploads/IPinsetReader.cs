using Ipld;

namespace Cluster.Connector.Uploads;

/// <summary>The pinset, as far as the pins of uploads depend on it.</summary>
public interface IPinsetReader
{
    /// <summary>Returns the record of a CID; null if it has none that makes a peer pin it.</summary>
    Task<PinRecord?> GetAsync(Cid cid, CancellationToken cancellationToken);

    /// <summary>Returns the roots that this peer keeps but its IPFS daemon does not pin, once the pinset has caught up.</summary>
    IAsyncEnumerable<Cid> ListUnpinnedRootsAsync(CancellationToken cancellationToken);

    /// <summary>Returns the number of peers that report a CID as pinned.</summary>
    Task<int> CountCopiesAsync(Cid cid, CancellationToken cancellationToken);
}

/// <summary>A record of the pinset.</summary>
/// <param name="IsLocal">Whether the local peer is to pin it.</param>
/// <param name="MaxDepth">0 for a direct pin.</param>
/// <param name="MinCopies">The minimum replication factor.</param>
/// <param name="WrittenSeconds">Unix time of its last write.</param>
public sealed record PinRecord(bool IsLocal, int MaxDepth, int MinCopies, long WrittenSeconds);
