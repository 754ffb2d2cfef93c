using Cluster.Connector.Clients;
using Cluster.Connector.Deletion;
using Cluster.Connector.Services;
using Cluster.Connector.Uploads;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Adder;
using Cluster.IpfsUploads;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using KuboRpc;

namespace Cluster.Simulation.Tests.Clusters;

// The product's classes import an upload, settle it, and sweep its pins. Their files are on the disk of the peer.
internal sealed partial class SimConnector
{
    private readonly List<SimBlock[]> _receiving = [];

    /// <summary>The uploads that the gateway of this peer may still commit.</summary>
    public OpenUploadList OpenUploads { get; } = new();

    public UploadRecords Records { get; } = OpenRecords(process);

    private Deleter Deleter => field ??= new(this, Index, Records, new(), process.Clock, new SimLogger(process))
    {
        OwnKubo = _cluster.Has(RunFeature.OwnKubo) ? this : null,
        Garbage = new(TimeSpan.FromMinutes(5), process.Clock),
    };

    private PinKeeper Keeper => field ??= new(
        this,
        Records,
        Deleter,
        new PinsetClient(process.CreateGatewayChannel(), process.CreateGatewayChannel(), process.Clock, new SimLogger(process)),
        process.Clock,
        new SimLogger(process),
        CreateResumer());

    private UploadImporter Importer => field ??= new(
        this,
        new SimUploadKeeper(new UploadKeeper(Admission, Keeper, process.Killed) { Healer = HealFromSparesAsync }, process),
        process.Clock,
        process.Killed);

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

    private static ByteString EmptyDirectory { get; } =
        ByteString.CopyFrom(DagPbNode.Encode([], new UnixFsNode { Type = UnixFsType.Directory }.Encode()));

    public override async Task<Empty> AbortUpload(AbortUploadRequest request, ServerCallContext context)
    {
        await Keeper.AbortAsync(request.UploadId, context.CancellationToken);
        return new();
    }

    /// <summary>Hands an upload to the product's importer, and tells the oracles if that acknowledges it.</summary>
    public async Task ReceiveAsync(IReadOnlyList<Block> sent, UploadEnd end, CancellationToken cancellationToken)
    {
        var root = _cluster.FindOrAddPiece(end.Roots.Single(), sent);

        // Like Kubo's importer, the product's sends the empty directory with which a wrapper begins. No other content has it.
        sent = [.. sent.Where(block => block.Data != EmptyDirectory || root.Root.Bytes == EmptyDirectory)];
        SimBlock[] blocks = [.. sent.Select(block => root.Blocks.Single(each => each.Bytes == block.Data))];
        var repo = OpenRepo();
        var isCopy = root.Blocks.All(OpenRepo().HasWhole);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, process.Killed);
        _receiving.Add(blocks);
        try
        {
            var isSmall = SmallUploadLimits.Allow(blocks.Length, blocks.Sum(block => block.Size), end.Roots.Count);
            if (!isSmall || !await TryImportSmallAsync(new() { Blocks = { sent }, End = end }, ended.Token))
            {
                var stream = sent.Select(block => new KuboBlock(block.Cid.ToCid(), block.Data.Memory)).ToAsyncEnumerable();
                await Importer.ImportAsync(stream, () => end, reportWritten: null, ended.Token);
            }

            isCopy = true;
            _cluster.Uploads.OnReceived(root, end.UploadId.ToBase64());
            _cluster.Note("uploads received", $"  {_machine} receives {blocks.Length} blocks of {root}", root);
        }
        catch (KuboException error)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, error.Message));
        }
        finally
        {
            _receiving.Remove(blocks);
            if (!isCopy)
                _cluster.Collections.OnUploadRejected(repo, root);
        }
    }

    /// <summary>Returns whether a block belongs to a running upload, which may have compared it already.</summary>
    public bool IsReceiving(SimBlock block) => _receiving.Exists(blocks => blocks.Contains(block));

    public Task RunAsync()
    {
        ((IOwnKubo)this).RestoreAll();
        return Keeper.RunAsync(process.Killed);
    }

    private async Task<bool> TryImportSmallAsync(PutBlocksRequest upload, CancellationToken cancellationToken)
    {
        try
        {
            await Importer.ImportSmallAsync(upload, cancellationToken);
            _cluster.Count("small uploads");
            return true;
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.Aborted)
        {
            _cluster.Count("small uploads that were streamed");
            return false;
        }
    }

    /// <summary>Replaces only the blocks that the importer has found corrupt. The steps of that have a simulation of their own.</summary>
    private Task<RpcException?> HealFromSparesAsync(HealUploadRequest request, CancellationToken cancellationToken)
    {
        var root = _cluster.FindContent(request.Roots.Single());
        foreach (var spare in request.Spares)
        {
            ReachRepo().Replace(_spares[spare.StoredAs.ToCid()]);
            _cluster.Note("blocks healed by an upload", $"  an upload heals {root} on {_machine}", root);
        }

        _cluster.Oracle.OnBlocksChanged();
        return Task.FromResult<RpcException?>(null);
    }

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
