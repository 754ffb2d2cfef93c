using KuboRpc;

namespace Cluster.Connector.BlockStores;

public partial interface IBlockStore
{
    /// <summary>Returns the writer for the blocks of one streamed upload, or null if all of them travel in its import.</summary>
    ValueTask<IImportBypass?> OpenWriterAsync(CancellationToken cancellationToken);
}
