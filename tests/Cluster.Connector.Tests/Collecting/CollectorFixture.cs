using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cluster.Connector.Blocks;
using Cluster.Connector.Deletion;
using Cluster.Connector.Uploads;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Stores;
using Cluster.Testing.LocalIpfs;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Connector.Tests.Collecting;

/// <summary>The collector of a connector beside a real Kubo, which is online but has no peers.</summary>
internal sealed class CollectorFixture : IAsyncDisposable
{
    private static readonly HttpClient Http = new();

    private readonly string _folder = Directory.CreateTempSubdirectory("collector-").FullName;
    private readonly UploadRecords _records;

    private CollectorFixture(IpfsDaemon daemon)
    {
        Daemon = daemon;
        Client = new(new KuboOptions { Address = KuboEndpoint.Tcp("127.0.0.1", daemon.ApiPort), Signature = "test" });
        Folder = BlockFolder.TryOpen(Path.Combine(daemon.Repository, "blocks"))!;
        Trash = new(Folder);
        Trash.Create();
        Kubo = new(new OwnKubo(Client, Folder, Trash));
        Table = new(TableFolder, TimeProvider.System, NullLogger.Instance);
        _records = new(_folder, TimeProvider.System, NullLogger.Instance);
        Deleter = new(Client, new(Client, Table), _records, new(), TimeProvider.System, NullLogger.Instance)
        {
            OwnKubo = Kubo,
            Garbage = new(TimeSpan.FromDays(30), TimeProvider.System),
        };
        Keeper = new(Client, _records, Deleter, Pinset, TimeProvider.System, NullLogger.Instance);
        Uploads = new(TimeProvider.System);
    }

    public IpfsDaemon Daemon { get; }

    public KuboClient Client { get; }

    public BlockFolder Folder { get; }

    public BlockTrash Trash { get; }

    public SteppedKubo Kubo { get; }

    public BlockTable Table { get; }

    public string TableFolder => Path.Combine(_folder, "table");

    public UploadJournal Journal => _records.Journal;

    public FakePinset Pinset { get; } = new();

    public Deleter Deleter { get; }

    public PinKeeper Keeper { get; }

    public UploadTracker Uploads { get; }

    /// <summary>The blocks that have a file outside the trash.</summary>
    public HashSet<Multihash> Files => [.. new OwnKubo(Client, Folder, Trash).ListFiles().SelectMany(static hashes => hashes)];

    public string[] Trashed => Directory.GetFiles(Path.Combine(Folder.Root, ".trash"));

    /// <summary>Starts a Kubo with the settings that a peer gives its own, and then with some changes.</summary>
    public static async Task<CollectorFixture> StartAsync(Action<JsonNode>? configure = null) => new(await IpfsDaemon.StartAsync(new()
    {
        Implementation = IpfsImplementation.Kubo,
        ConfigureKubo = json =>
        {
            var datastore = json["Datastore"]!;
            datastore["BlockKeyCacheSize"] = 0;
            datastore["WriteThrough"] = false;
            datastore["HashOnRead"] = true;
            configure?.Invoke(json);
        },
    }));

    /// <summary>Creates a directory with some links, which no other node equals.</summary>
    public static KuboBlock CreateNode(params Cid[] links)
    {
        var data = DagPbNode.Encode([.. links.Select(static cid => new DagPbLink(cid, $"{Guid.NewGuid():N}", 0))], new byte[] { 8, 1 });
        return new(CidPrefix.V1.Sum(Multicodec.DagPb, data), data);
    }

    public static KuboBlock CreateLeaf(int bytes = 100)
    {
        var data = RandomNumberGenerator.GetBytes(bytes);
        return new(CidPrefix.V1.Sum(Multicodec.Raw, data), data);
    }

    public async Task PutAsync(params KuboBlock[] blocks)
    {
        foreach (var block in blocks)
            await Client.PutBlockAsync(block);
    }

    public bool Has(KuboBlock block) => File.Exists(Folder.GetPath(block.Cid.Multihash));

    /// <summary>Sends a request as another program.</summary>
    public async Task<string> CallAsync(string command, ReadOnlyMemory<byte>? file = null)
    {
        using var form = file is { } bytes ? new MultipartFormDataContent { { new ReadOnlyMemoryContent(bytes), "file", "file" } } : null;
        using var response = await Http.PostAsync(new Uri(Daemon.ApiUri, command), form);
        var text = await response.Content.ReadAsStringAsync();
        return response.IsSuccessStatusCode ? text : throw new HttpRequestException($"{command}: {text}");
    }

    /// <summary>Waits until a request has asked the network for a block, and so has seen all nodes above it.</summary>
    public Task WaitUntilWantedAsync(KuboBlock block) => Eventually.HoldsAsync(async () =>
        (await CallAsync("bitswap/wantlist")).Contains(block.Cid.ToString(), StringComparison.Ordinal));

    /// <summary>Has the peer collect. Returns its messages, or null if it has left the collection to Kubo.</summary>
    public async Task<List<RepoGcResponse>?> CollectAsync(CollectRequest? automatic = null)
    {
        List<RepoGcResponse> responses = [];
        var order = new CollectionOrder(Uploads, response => Task.Run(() => responses.Add(response))) { Automatic = automatic };
        return await Keeper.TryCollectFilesAsync(order, CancellationToken.None) ? responses : null;
    }

    /// <summary>Has the peer collect without an error, and returns the blocks that it reports as removed.</summary>
    public async Task<HashSet<Multihash>> CollectWellAsync(CollectRequest? automatic = null)
    {
        var responses = await CollectAsync(automatic);
        Assert.NotNull(responses);
        Assert.All(responses.SelectMany(static response => response.Keys), static key => Assert.Empty(key.Error));
        Assert.Empty(Trashed);
        return [.. responses.SelectMany(static response => response.Keys).Select(static key => key.Key.ToCid().Multihash)];
    }

    /// <summary>Runs Kubo's own collection with the connector's anchors, and returns whether it has succeeded.</summary>
    public async Task<bool> CollectByKuboAsync()
    {
        using var collection = await Keeper.PrepareCollectionAsync(isOrdered: false, CancellationToken.None);
        return (await collection.RunAsync(CancellationToken.None).ToListAsync()).TrueForAll(static item => item.Error.Length == 0);
    }

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await Daemon.DisposeAsync();
        Table.Dispose();
        _records.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
