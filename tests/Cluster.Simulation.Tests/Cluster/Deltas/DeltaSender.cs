using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;
using ClusterClient = Cluster.Contracts.V1.Cluster.ClusterClient;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Makes the calls of a client and of the gateway for one attempt of an upload. Each request goes through any peer.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="headers">The caller.</param>
/// <param name="options">The options of the pin.</param>
/// <param name="disturbAsync">Is called between all steps.</param>
internal sealed class DeltaSender(SimCluster cluster, Metadata headers, PinOptions options, Func<Task> disturbAsync)
{
    /// <summary>The earlier version; null if there is none.</summary>
    public Content? Base { get; init; }

    /// <summary>Sends some new leaves as pieces and the rest with the root. Returns the peer that has committed the root.</summary>
    /// <exception cref="RpcException">A step has failed.</exception>
    public async Task<PeerProcess> SendAsync(Content version, VersionSeries series)
    {
        var (_, known) = await ListAsync(PickPeer(), version, root: ByteString.Empty);
        List<SimBlock> rest = [version.Root];
        foreach (var leaf in version.Blocks[1..].Where(block => !known.ContainsKey(block.Cid.ToByteString())))
        {
            if (cluster.Random.OneIn(2) && series.TakePiece(leaf) is { } piece)
                await SendPieceAsync(version, piece);
            else
                rest.Add(leaf);
        }

        if (known.Values.Any(source => source != Base?.Cid))
            cluster.Count("uploads continued");
        return await SendRootAsync(version, rest);
    }

    public async Task SendPieceAsync(Content version, Content piece)
    {
        var peer = PickPeer();
        var (plan, _) = await ListAsync(peer, version, root: ByteString.Empty);
        var pin = await StoreAsync(peer, plan, piece, piece.Blocks);
        await Connect(peer).CommitPieceAsync(new() { Upload = $"{version}", Pin = pin, Size = piece.Bytes }, headers);
        cluster.Note("pieces", $"{piece} is committed through {peer.Machine}");
    }

    private static DeltaService.DeltaServiceClient Connect(PeerProcess peer) => new(peer.Channel);

    private static RpcException Reject(string text) => new(new Status(StatusCode.FailedPrecondition, text));

    private PeerProcess PickPeer() => cluster.PickPeer() ?? throw Reject("all peers are down");

    private async Task<PeerProcess> SendRootAsync(Content version, List<SimBlock> sent)
    {
        var peer = PickPeer();
        var (plan, known) = await ListAsync(peer, version, version.Cid);
        var sources = version.Blocks.Except(sent)
            .Select(block => known.GetValueOrDefault(block.Cid.ToByteString()) ?? throw Reject("a block is not listed")).ToHashSet();
        var request = new CommitDeltaRequest
        {
            Upload = $"{version}",
            Pin = await StoreAsync(peer, plan, version, [.. sent]),
            Size = sent.Sum(block => block.Size),
            Base = sources.Contains(plan.Base) ? plan.Base : ByteString.Empty,
            Pieces = { plan.Pieces.Where(sources.Contains) },
        };
        await Connect(peer).CommitDeltaAsync(request, headers);
        cluster.Note(request.Base.IsEmpty ? "roots without a base" : "deltas", $"{version} is committed through {peer.Machine}");
        return peer;
    }

    /// <summary>Returns the plan, and for each known block the first source that has it.</summary>
    private async Task<(DeltaPlan, Dictionary<ByteString, ByteString>)> ListAsync(PeerProcess peer, Content version, ByteString root)
    {
        await disturbAsync();
        var request = new PlanDeltaRequest { Base = Base?.Cid ?? ByteString.Empty, Upload = $"{version}", Root = root };
        var (plan, known) = (await Connect(peer).PlanDeltaAsync(request, headers), new Dictionary<ByteString, ByteString>());
        if (Base is not null && plan.Base.IsEmpty)
            cluster.Count("bases in doubt");
        foreach (var source in plan.Pieces.Append(plan.Base).Where(source => !source.IsEmpty))
        {
            using var call = Connect(peer).ListHeldBlocks(new() { Root = source }, headers);
            await foreach (var cid in call.ResponseStream.ReadAllAsync().SelectMany(page => page.Cids))
                known.TryAdd(cid, source);
        }

        return (plan, known);
    }

    /// <summary>Puts blocks under an anchor on the allocated peers that can be reached, and returns the pin to commit.</summary>
    private async Task<Pin> StoreAsync(PeerProcess peer, DeltaPlan plan, Content content, SimBlock[] blocks)
    {
        await disturbAsync();
        var request = new BlockAllocateRequest { Options = options, Preferred = { plan.PreferredPeers } };
        var allocated = (await new ClusterClient(peer.Channel).BlockAllocateAsync(request, headers)).Peers;
        var reached = cluster.Machines.FindAll(machine =>
            allocated.Contains(machine.Peer) && machine is { IsIpfsUp: true, Process: not null } && machine.Side == peer.Machine.Side);
        if (reached.Count == 0)
            throw Reject("all destinations are away");
        foreach (var repo in reached.Select(machine => machine.Repo))
        {
            Array.ForEach(blocks, repo.Put);
            repo.Importing.Add(new Content("anchor", blocks[0], blocks[^1], blocks));
        }

        await disturbAsync();
        return new() { Cid = content.Cid, Type = PinType.Data, MaxDepth = -1, Options = options, Allocations = { allocated } };
    }
}
