using Cluster.Connector.Clients;
using Cluster.Connector.Deletion;
using Cluster.Connector.Services;
using Cluster.Connector.Uploads;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Adder;
using Grpc.Core;
using KuboRpc;

namespace Cluster.Simulation.Tests.Clusters;

// The product's classes decide what an upload pins, settle it, and sweep its pins. Their files are on the disk of the peer.
internal sealed partial class SimConnector
{
    /// <summary>The uploads that the gateway of this peer may still commit.</summary>
    public OpenUploadList OpenUploads { get; } = new();

    public UploadRecords Records { get; } = OpenRecords(process);

    private PinKeeper Keeper => field ??= new(
        this,
        Records,
        new Deleter(this, Records, new(), process.Clock, new SimLogger(process)),
        new PinsetClient(process.CreateGatewayChannel(), process.CreateGatewayChannel(), process.Clock, new SimLogger(process)),
        process.Clock,
        new SimLogger(process));

    private ConnectorCallHandler Handler => field ??= new(Keeper, static (error, _) => Task.FromResult(error.IsDaemonAway));

    public override Task<BeginCheckResponse> BeginCheck(BeginCheckRequest request, ServerCallContext context) =>
        Keeper.Settler.BeginCheckAsync(request, context.CancellationToken);

    public override async Task PutBlocks(
        IAsyncStreamReader<PutBlocksRequest> requestStream, IServerStreamWriter<PutBlocksResponse> responseStream,
        ServerCallContext context)
    {
        await foreach (var request in requestStream.ReadAllAsync(context.CancellationToken).Where(each => each.Blocks.Count > 0))
        {
            // The gateway ends an upload in the message with its blocks. Consensus does not, and sends only lists of shards.
            if (request.End is null)
                StoreList(request.Blocks.Single());
            else
                await ReceiveAsync(request.Blocks, request.End, context.CancellationToken);
            await responseStream.WriteAsync(new PutBlocksResponse { Written = (uint)request.Blocks.Count, Pinned = true });
        }
    }

    public override async Task<Empty> AbortUpload(AbortUploadRequest request, ServerCallContext context)
    {
        await Keeper.AbortAsync(request.UploadId, context.CancellationToken);
        return new();
    }

    /// <summary>Stores and pins the blocks of an upload. Each replaces a rotten copy of itself, as in the real connector.</summary>
    public async Task ReceiveAsync(IReadOnlyList<Block> sent, UploadEnd end, CancellationToken cancellationToken)
    {
        var (root, repo) = (_cluster.FindOrAddPiece(end.Roots.Single(), sent), OpenRepo());
        SimBlock[] blocks = [.. sent.Select(block => root.Blocks.Single(each => each.Bytes == block.Data))];
        repo.Importing.Add(blocks);
        try
        {
            await ImportAsync(blocks);
            cancellationToken.ThrowIfCancellationRequested();
            using var session = Keeper.BeginUpload();
            var anchor = AnchorBuilder.CreateNode([]).Cid;
            ReachRepo().Nodes[anchor] = blocks;
            var pins = await session.ClaimAsync(new() { Anchors = { anchor.ToByteString() }, End = end }, cancellationToken);
            if (ReachRepo() != repo)
                throw new KuboUnreachableException(Away);
            foreach (var block in blocks.Where(block => repo.Has(block) && !repo.HasWhole(block)))
            {
                repo.Replace(block);
                _cluster.Note("blocks healed by an upload", $"  an upload heals {root} on {_machine}", root);
            }

            if (pins.Contains(anchor))
                repo.Anchors[anchor] = blocks;
            if (pins.Contains(root.Root.Cid) && repo.Pins.Add(root))
                repo.Uploads.Add(root);
            _cluster.Uploads.OnReceived(root, end.UploadId.ToBase64());
            _cluster.Oracle.OnBlocksChanged();
            _cluster.Graces.OnReceived(_machine, root, _cluster.Machines.Find(machine => machine.Peer == end.Sender));
            _cluster.Note("uploads received", $"  {_machine} receives {blocks.Length} blocks of {root}", root);
        }
        catch (KuboException error)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, error.Message));
        }
        finally
        {
            repo.Importing.Remove(blocks);
        }
    }

    public Task RunAsync() => Keeper.RunAsync(process.Killed);

    private static UploadRecords OpenRecords(PeerProcess peer)
    {
        var records = new UploadRecords(Path.Combine(peer.Machine.Folder, "uploads"), peer.Clock, new SimLogger(peer));
        peer.Machine.Cluster.DisposeAtEnd(records);
        return records;
    }

    private static async Task MapErrorsAsync(Task work)
    {
        try
        {
            await work;
        }
        catch (KuboException error)
        {
            throw GrpcErrors.Rpc(error);
        }
    }
}
