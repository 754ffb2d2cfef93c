using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Cluster.Connector.BlockStores;
using Cluster.Connector.Deletion;
using Cluster.Connector.Tests.Collecting;
using Cluster.Connector.Uploads;
using Cluster.Connector.Writing;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.IpfsUploads;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Connector.Tests.Writing;

/// <summary>The importer of a connector beside a real Kubo, with either store of blocks.</summary>
internal sealed class WritingFixture : IAsyncDisposable
{
    private readonly BlockAnnouncer _announcer;
    private readonly UploadImporter _importer;

    private WritingFixture(CollectorFixture peer, bool writesFiles, bool isPublic)
    {
        Peer = peer;
        _announcer = new(peer.Client.AnnounceAsync, NullLogger.Instance);
        Files = new(peer.Folder, new LinuxBlockDisk(peer.Folder.Root), peer.Trash.Usage) { MaxGroupBlocks = 8 };
        var kubo = new OwnKubo(peer.Client, peer.Folder, peer.Trash);
        Permit = new(peer.Client, kubo, Files, _announcer, TimeProvider.System, NullLogger.Instance) { IsPublic = isPublic };
        var api = new ApiBlockStore(peer.Client, "a test");
        var files = new FileBlockStore(peer.Folder, api, TimeProvider.System, NullLogger.Instance) { Writing = (Files, Permit) };
        Store = writesFiles ? files : api;
        var keeper = new UploadKeeper(new(peer.Uploads, peer.Keeper.Room, TimeProvider.System), peer.Keeper, default)
        {
            Blocks = Store,
            Healer = (request, _) =>
            {
                Healings.Enqueue(request);
                return Task.FromResult<RpcException?>(null);
            },
        };
        _importer = new(peer.Client, keeper, TimeProvider.System, default);
    }

    public CollectorFixture Peer { get; }

    public BlockFiles Files { get; }

    public WritingPermit Permit { get; }

    public IBlockStore Store { get; }

    public ConcurrentQueue<HealUploadRequest> Healings { get; } = new();

    public static async Task<WritingFixture> StartAsync(bool writesFiles = true, Action<JsonNode>? configure = null, bool isPublic = false)
    {
        var peer = await CollectorFixture.StartAsync(json =>
        {
            json["Datastore"]!["Spec"]!["mounts"]![0]!["sync"] = true;
            configure?.Invoke(json);
        });
        return new(peer, writesFiles, isPublic);
    }

    /// <summary>Returns new leaves, and last a node that links them.</summary>
    public static KuboBlock[] CreateDag(int leaves, int bytes = 1000)
    {
        KuboBlock[] blocks = [.. Enumerable.Range(0, leaves).Select(_ => CollectorFixture.CreateLeaf(bytes))];
        return [.. blocks, CollectorFixture.CreateNode([.. blocks.Select(static block => block.Cid)])];
    }

    public static UploadEnd CreateEnd(Cid root) => new()
    {
        UploadId = ByteString.CopyFrom(Guid.NewGuid().ToByteArray()),
        Roots = { root.ToByteString() },
        Pinning = UploadPinning.Roots,
    };

    public Task<long> UploadAsync(KuboBlock[] blocks) => UploadAsync(blocks.ToAsyncEnumerable(), blocks[^1].Cid);

    public Task<long> UploadAsync(IAsyncEnumerable<KuboBlock> blocks, Cid root) =>
        _importer.ImportAsync(blocks, () => CreateEnd(root), reportWritten: null, default);

    public async Task AssertStoredAsync(KuboBlock[] blocks)
    {
        Assert.True(await Peer.Client.IsPinnedAsync(blocks[^1].Cid));
        foreach (var block in blocks)
            Assert.Equal(block.Data.ToArray(), await Peer.Client.ReadLocalBlockAsync(block.Cid, default));
    }

    /// <summary>Waits until Kubo has a number of running requests with a command.</summary>
    public Task WaitForRequestsAsync(string command, int count) => Eventually.HoldsAsync(async () =>
        (await Peer.Client.ListRequestsAsync(default)).Count(request => request.IsActive && request.Command == command) == count);

    public async ValueTask DisposeAsync()
    {
        await Peer.DisposeAsync();
        Permit.Dispose();
        _announcer.Dispose();
    }
}
