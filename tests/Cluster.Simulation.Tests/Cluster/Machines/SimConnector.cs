using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Batching;
using Cluster.Hosting.Workers;
using Grpc.Core;
using KuboRpc;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>The connector of a peer together with its IPFS daemon, behind the gRPC contracts of the connector.</summary>
internal sealed partial class SimConnector(PeerProcess process) : Contracts.V1.Connector.ConnectorBase
{
    private const string Away = "the IPFS daemon does not respond";
    private const string DiskFull = "write /blocks/temp: no space left on device";

    private static readonly TimeSpan SearchInterval = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan PinTimeout = TimeSpan.FromSeconds(15);

    private readonly Signal _healthChanged = new();
    private readonly SimCluster _cluster = process.Machine.Cluster;
    private readonly Machine _machine = process.Machine;
    private DateTimeOffset _since = process.Clock.GetUtcNow();
    private ulong _unpins;
    private long _hashedBytes;

    /// <summary>Runs when a check has passed, and its unpin is on the way from the tracker.</summary>
    public Func<Task>? BeforeUnpin { get; set; }

    /// <summary>Returns the services of the connector.</summary>
    public object[] CreateServices() =>
    [
        this, OpenUploads, new Verifier(this), new HashCounter(this), new Healer(this), new Lister(this), new BlockReader(this),
        new HealthCheck(),
    ];

    /// <summary>Reports that the IPFS daemon has stopped or started.</summary>
    public void OnHealthChanged()
    {
        _since = process.Clock.GetUtcNow();
        _healthChanged.Set();
    }

    public override Task<IpfsId> Id(ConnectorIdRequest request, ServerCallContext context) => Task.FromResult(GetId());

    public override async Task WatchHealth(Empty request, IServerStreamWriter<DaemonHealth> responseStream, ServerCallContext context)
    {
        while (true)
        {
            var id = GetId();
            await responseStream.WriteAsync(
                new() { Up = _machine.IsIpfsUp, Error = id.Error, Id = id, Since = _since.ToMessage(), CollectingGarbage = IsCollecting });
            await _healthChanged.WaitAsync(context.CancellationToken);
        }
    }

    public override Task Calls(
        IAsyncStreamReader<ConnectorCallBatch> requestStream,
        IServerStreamWriter<ConnectorCallResultBatch> responseStream,
        ServerCallContext context) => BatchServer.ServeAsync(
        BatchAdapters.Connector, requestStream, responseStream, HandleAsync, 1024, CancellationToken.None, context.CancellationToken);

    public override Task<PinStatusResponse> PinStatus(PinStatusRequest request, ServerCallContext context) =>
        Task.FromResult(new PinStatusResponse { Pin = GetPin(_cluster.FindContent(request.Cid)) });

    public override Task ListPins(ListPinsRequest request, IServerStreamWriter<ListPinsResponse> responseStream, ServerCallContext context)
    {
        var pins = OpenRepo().Pins.Concat(OpenRepo().DirectPins)
            .Where(content => !request.WithoutTemporary || !Keeper.IsTemporary(content.Root.Cid))
            .Select(content => new ListPinsResponse.Types.Item { Cid = content.Cid, Pin = GetPin(content) });

        // Anchors matter only to the search for pins that are left over.
        pins = pins.Concat(OpenRepo().Anchors.Keys.Where(anchor => request.WithoutTemporary && !Keeper.IsTemporary(anchor))
            .Select(anchor => new ListPinsResponse.Types.Item { Cid = anchor.ToByteString(), Pin = DaemonPin.Recursive }));
        return responseStream.WriteAsync(new ListPinsResponse { Items = { pins } });
    }

    public override async Task<GetStatedSizeResponse> GetStatedSize(GetStatedSizeRequest request, ServerCallContext context)
    {
        try
        {
            var bytes = await ((KuboRpc.IKuboRepository)this).GetStatedSizeAsync(request.Cid.ToCid(), false, context.CancellationToken);
            return new() { Bytes = bytes };
        }
        catch (KuboRpc.KuboException error)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, error.Message));
        }
    }

    // The IPFS daemons reach each other whenever their machines do.
    public override Task<Empty> SwarmConnect(SwarmConnectRequest request, ServerCallContext context) => Task.FromResult(new Empty());

    private IpfsId GetId() => _machine.IsIpfsUp ? new() { Id = _machine.IpfsId } : new() { Error = Away };

    private SimRepo OpenRepo() =>
        _machine.IsIpfsUp && process.IsAlive ? _machine.Repo : throw new RpcException(new Status(StatusCode.Unavailable, Away));

    private async ValueTask<ConnectorCallResult> HandleAsync(
        ConnectorCall call, Action<ConnectorCallResult> sendInterim, CancellationToken cancellationToken)
    {
        await Task.Delay(_cluster.Random.Seconds(0.001, 0.02), process.Clock, cancellationToken);
        if (call.Unpin is not null && BeforeUnpin is not null)
            await BeforeUnpin();
        if (!_machine.IsIpfsUp)
            return CreateError(StatusCode.Unavailable, Away);
        if (_cluster.BrokenFeature == BrokenFeature.UploadsVoidNothing && call.Unpin is { } unpin)
        {
            Records.Unsettled.Settle(Records.Unsettled.Get(unpin.Cid.ToCid()));
            unpin.Ticket = Records.Unsettled.BeginCheck([unpin.Cid.ToCid()]);
        }

        var result = await Handler.HandleAsync(call, sendInterim, cancellationToken);
        if (call.Unpin is not null && result.Status is not null)
            _cluster.Count("releases that waited for an upload");
        if (result.PinFailure == PinFailure.NoSpace && call.Pin is { } pin)
        {
            var cause = result.Error.Message == DiskFull ? KuboErrorCause.DiskFull : KuboErrorCause.NoRoom;
            _cluster.Graces.OnPinRejected(_machine, _cluster.FindContent(pin.Cid), cause);
        }

        return result;
    }

    private DaemonPin GetPin(Content content) => OpenRepo().Pins.Contains(content) ? DaemonPin.Recursive
        : OpenRepo().DirectPins.Contains(content) ? DaemonPin.Direct
        : DaemonPin.Unpinned;

    private static ConnectorCallResult CreateError(StatusCode code, string message) =>
        new() { Error = new() { Code = (int)code, Message = message } };

    /// <summary>Returns whether bitswap finds a block. A receiver discards a rotten one.</summary>
    public bool IsOffered(Content content, SimBlock block) => (content.IsPublished && (_machine.Side == 0 || !_cluster.HasLimits))
        || _cluster.Machines.Any(other => other.IsIpfsUp && other.Side == _machine.Side && other.Repo.HasWhole(block)
            && _cluster.Network.Links.CarriesBothWays(other, _machine));

    /// <summary>Like the real connector, it does not see damage in the blocks that the tracker calls sound.</summary>
    private async Task<VerifyContentResponse> VerifyDeltaAsync(VerifyContentRequest request, CancellationToken cancellationToken)
    {
        await Task.Delay(_cluster.Random.Seconds(0.01, 0.1), process.Clock, cancellationToken);
        var repo = OpenRepo();
        var content = _cluster.FindContent(request.Cid);
        var sources = request.SoundPieces.Append(request.SoundBase).Where(cid => !cid.IsEmpty);
        var bad = content.Blocks.Where(block => !repo.HasWhole(block) && !_machine.IsLying).ToList();
        if (bad.Except(sources.SelectMany(cid => _cluster.FindContent(cid).Blocks)).Any())
            return new() { Damage = "a block could not be verified" };
        _cluster.Count("deltas proven by their sources");
        repo.LastChecks[content] = true;
        if (bad.Count > 0)
            _cluster.Uploads.OnDamageSkipped(_machine, content, bad);
        return new() { Unpinned = !repo.Pins.Contains(content) };
    }

    private async Task<HealContentResponse> HealAsync(Content content, bool isDirect, CancellationToken cancellationToken)
    {
        var peers = new ClusterScrubService.ClusterScrubServiceClient(process.Channel);
        foreach (var block in content.Blocks.Where(block => !OpenRepo().HasWhole(block) && (!isDirect || block == content.Root)))
        {
            var request = new FetchBlockRequest { Block = new() { Cid = block.Cid.ToByteString(), Pin = content.Cid } };
            var response = await peers.FetchBlockAsync(request, cancellationToken: cancellationToken);
            if (!response.HasData)
                return new() { Obstacle = $"no reachable peer has a good copy of block {block.Cid}" };
            if (response.Data != block.Bytes)
                _cluster.Fail($"{_machine} was given a rotten block to heal {content} with", content);
            if (!_machine.IsLying)
                OpenRepo().Replace(block);
            _cluster.Oracle.OnHealed(_machine, content);
        }

        return new();
    }

    private sealed class Verifier(SimConnector connector) : ContentService.ContentServiceBase
    {
        public override Task<VerifyContentResponse> VerifyContent(VerifyContentRequest request, ServerCallContext context) =>
            request.SoundBase.IsEmpty && request.SoundPieces.Count == 0
                ? connector.VerifyAsync(request, context.CancellationToken)
                : connector.VerifyDeltaAsync(request, context.CancellationToken);

        public override Task<GetCheckProgressResponse> GetCheckProgress(GetCheckProgressRequest request, ServerCallContext context) =>
            Task.FromResult(new GetCheckProgressResponse { TableId = connector.Table.Id });
    }

    private sealed class HashCounter(SimConnector connector) : HashingService.HashingServiceBase
    {
        public override Task<GetHashedBytesResponse> GetHashedBytes(GetHashedBytesRequest request, ServerCallContext context) =>
            Task.FromResult(new GetHashedBytesResponse { Bytes = connector._hashedBytes });
    }

    /// <summary>Answers the probes of transfers.</summary>
    private sealed class HealthCheck : Grpc.Health.V1.Health.HealthBase
    {
        public override Task<Grpc.Health.V1.HealthCheckResponse> Check(
            Grpc.Health.V1.HealthCheckRequest request, ServerCallContext context) =>
            Task.FromResult(new Grpc.Health.V1.HealthCheckResponse());
    }

    private sealed class Lister(SimConnector connector) : BlockListService.BlockListServiceBase
    {
        /// <summary>Like the real connector, it reads no leaf.</summary>
        public override Task ListBlocks(BlockListRequest request, IServerStreamWriter<BlockList> responseStream, ServerCallContext context)
        {
            var content = connector._cluster.FindContent(request.Root);
            return connector.OpenRepo().HasWhole(content.Root)
                ? responseStream.WriteAsync(new() { Cids = { content.Blocks.Select(block => block.Cid.ToByteString()) } })
                : throw new RpcException(new Status(StatusCode.NotFound, "the root is missing"));
        }

        public override Task<BlockDescriptions> DescribeBlocks(BlockList request, ServerCallContext context)
        {
            var response = new BlockDescriptions();
            foreach (var block in request.Cids.Select(cid => connector._cluster.FindBlock(cid.ToCid())))
            {
                var links = (Ipld.BlockLinks.Read(block.Cid.Codec, block.Bytes.ToByteArray()) ?? []).Select(link => link.ToByteString());
                response.Blocks.Add(connector.OpenRepo().HasWhole(block)
                    ? new BlockDescriptions.Types.Block { IsStored = true, Size = checked((int)block.Size), Links = { links } }
                    : new BlockDescriptions.Types.Block());
            }

            return Task.FromResult(response);
        }
    }

    private sealed class Healer(SimConnector connector) : HealingService.HealingServiceBase
    {
        public override Task<HealContentResponse> HealContent(HealContentRequest request, ServerCallContext context) =>
            connector.HealAsync(connector._cluster.FindContent(request.Cid), request.Direct, context.CancellationToken);

        public override Task<ReadBlockResponse> ReadBlock(ReadBlockRequest request, ServerCallContext context) =>
            Task.FromResult(connector.Read(request.Cid) is { } data ? new ReadBlockResponse { Data = data } : new());
    }
}
