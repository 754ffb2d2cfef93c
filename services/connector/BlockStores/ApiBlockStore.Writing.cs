using KuboRpc;

namespace Cluster.Connector.BlockStores;

internal sealed partial class ApiBlockStore
{
    public ValueTask<IImportBypass?> OpenWriterAsync(CancellationToken cancellationToken) => new((IImportBypass?)null);
}
