using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Simulation.Tests.Clusters;

// The blocks that other peers read. Like a Kubo with default settings, the simulated one does not hash them.
internal sealed partial class SimConnector
{
    private ByteString? Read(ByteString cid)
    {
        var (repo, block) = (OpenRepo(), _cluster.FindBlock(cid.ToCid()));
        return repo.HasWhole(block) ? block.Bytes : repo.Has(block) ? ByteString.CopyFromUtf8("rot") : null;
    }

    private sealed class BlockReader(SimConnector connector) : StoredBlockService.StoredBlockServiceBase
    {
        public override Task ReadStoredBlocks(
            StoredBlocksRequest request, IServerStreamWriter<StoredBlocks> responseStream, ServerCallContext context)
        {
            var results = request.Cids.Select((cid, index) => connector.Read(cid) is { } data
                ? new Api.BlockResult { Index = index, Data = data }
                : new Api.BlockResult { Index = index, Failure = Api.BlockFailure.Unavailable });
            return responseStream.WriteAsync(new() { Blocks = { results } });
        }
    }
}
