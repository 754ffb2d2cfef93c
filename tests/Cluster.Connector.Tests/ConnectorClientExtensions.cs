using Cluster.Contracts.V1;
using Cluster.Hosting.Batching;

namespace Cluster.Connector.Tests;

internal static class ConnectorClientExtensions
{
    /// <summary>Sends a small upload, on a stream of its own.</summary>
    public static async Task StoreUploadAsync(
        this Contracts.V1.Connector.ConnectorClient connector, PutBlocksRequest upload, CancellationToken cancellationToken = default)
    {
        await using var calls = new BatchingClient<ConnectorCall, ConnectorCallBatch, ConnectorCallResult, ConnectorCallResultBatch>(
            connector.Calls, BatchAdapters.Connector);
        await calls.CallAsync(new ConnectorCall { StoreUpload = upload }, cancellationToken);
    }
}
