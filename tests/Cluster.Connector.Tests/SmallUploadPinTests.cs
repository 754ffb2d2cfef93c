using Cluster.Contracts.V1;
using Cluster.Testing.LocalIpfs;

namespace Cluster.Connector.Tests;

/// <summary>An upload in one message keeps all promises that a streamed one makes about its pins.</summary>
public sealed class SmallUploadPinTests(IpfsDaemonFixture ipfs) : UploadPinTests(ipfs)
{
    protected override async Task SendAsync(Contracts.V1.Connector.ConnectorClient connector, PutBlocksRequest upload) =>
        await connector.StoreUploadAsync(upload);
}
