using Cluster.Contracts;
using Grpc.Core;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>The contract <c>ClusterBlockService</c>.</summary>
internal sealed class ClusterBlockApiService(ClusterBlockReader reader, PeerId localPeer, IHostApplicationLifetime lifetime)
    : V1.ClusterBlockService.ClusterBlockServiceBase
{
    public override Task FetchBlocks(
        V1.FetchBlocksRequest request, IServerStreamWriter<V1.FetchBlocksResponse> responseStream, ServerCallContext context) =>
        lifetime.RunUntilStoppingAsync(context, async cancellationToken =>
        {
            var pin = request.Pin.ToCid("pin");
            var wanted = request.Cids.Select(cid => new WantedBlock(pin, cid.ToCid())).ToList();

            // Only a peer that fills its own copy skips itself.
            var options = new BlockReadOptions { SkipsLocal = request.SkipLocal, IsBackground = request.SkipLocal };
            await foreach (var reads in reader.ReadAsync(wanted, options, cancellationToken))
            {
                var response = new V1.FetchBlocksResponse();
                foreach (var read in reads.Where(static read => read.Outcome == BlockOutcome.Found))
                {
                    response.Items.Add(new V1.FetchBlocksResponse.Types.Item { Index = read.Index, Data = read.Data });
                    response.Relayed |= read.Source != localPeer;
                }

                await responseStream.WriteAsync(response, cancellationToken);
            }
        });

    public override async Task<V1.FetchPathsResponse> FetchPaths(V1.FetchPathsRequest request, ServerCallContext context)
    {
        var (pin, peer) = (request.Pin.ToCid("pin"), request.Peer.ToOptionalPeerId());
        return new() { Blocks = { await reader.ReadPathsAsync(pin, peer, request.Paths ?? new(), context.CancellationToken) } };
    }
}
