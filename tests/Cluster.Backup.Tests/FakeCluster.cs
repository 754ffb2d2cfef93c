using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text;
using Cluster.Model;
using Ipld;

namespace Cluster.Backup.Tests;

/// <summary>A pinset with its blocks, which can be backed up and restored into.</summary>
internal sealed class FakeCluster : IBackupSource, IRestoreTarget
{
    public List<Pin> Entries { get; } = [];

    /// <summary>The blocks by their hash alone, as Kubo keeps them.</summary>
    public Dictionary<Multihash, byte[]> Blocks { get; } = [];

    /// <summary>The links that Kubo would report for blocks of other codecs.</summary>
    public Dictionary<Cid, Cid[]> ListedLinks { get; } = [];

    public string? Id { get; set; }

    public bool IsPartial { get; set; }

    public List<BlockRequest> Requests { get; } = [];

    /// <summary>Returns why a block cannot be read; null if it can.</summary>
    public Func<BlockRequest, ProblemKind?> Fails { get; set; } = static _ => null;

    /// <summary>Returns the result for a pin that is not restored as usual.</summary>
    public Func<Pin, ItemOutcome?> Refuses { get; set; } = static _ => null;

    /// <summary>Returns the result of a scrub, before or after the pin was sent.</summary>
    public Func<Cid, bool, CopyCheck> Checks { get; set; } = static (_, _) => new();

    /// <summary>Whether it confirms pins with a base.</summary>
    public bool CompletesVersions { get; set; } = true;

    /// <summary>The base of each attempt to restore a pin that has one.</summary>
    public List<Cid> Bases { get; } = [];

    /// <summary>The blocks that each restored pin has got.</summary>
    public Dictionary<Cid, List<Cid>> Received { get; } = [];

    public static byte[] ToLine(Pin pin)
    {
        var line = new ArrayBufferWriter<byte>();
        ApiJsonWriter.Write(line, pin);
        return [.. line.WrittenSpan, (byte)'\n'];
    }

    public Cid Add(ulong codec, byte[] data, int version = 1)
    {
        var cid = new CidPrefix(version, MultihashCode.Sha2_256).Sum(codec, data);
        Blocks[cid.Multihash] = data;
        return cid;
    }

    public Cid AddLeaf(string text) => Add(Multicodec.Raw, Encoding.UTF8.GetBytes(text.PadRight(200, '.')));

    public Cid AddNode(params Cid[] links) =>
        Add(Multicodec.DagPb, DagPbNode.Encode([.. links.Select(link => new DagPbLink(link, "", 0))], new byte[] { 8, 2 }), version: 0);

    public Cid AddList(params Cid[] links) => Add(Multicodec.DagCbor, DagCbor.EncodeIndexedLinks(links));

    public Cid AddJson(params Cid[] links)
    {
        var cid = Add(Multicodec.DagJson, Encoding.UTF8.GetBytes($"[{string.Join(',', links.Select(link => $"{{\"/\":\"{link}\"}}"))}]"));
        ListedLinks[cid] = links;
        return cid;
    }

    /// <summary>Adds a dag-cbor list of open length, which Kubo reads and our decoder rejects.</summary>
    public Cid AddLoose(params Cid[] links)
    {
        var items = new ArrayBufferWriter<byte>();
        Array.ForEach(links, link => DagCbor.WriteLink(items, link));
        var cid = Add(Multicodec.DagCbor, [0x9f, .. items.WrittenSpan, 0xff]);
        ListedLinks[cid] = links;
        return cid;
    }

    public Cid AddDirectory(params (string Name, Cid Cid)[] entries) =>
        Add(Multicodec.DagPb, DagPbNode.Encode([.. entries.Select(entry => new DagPbLink(entry.Cid, entry.Name, 0))], new byte[] { 8, 1 }));

    public Cid AddFile(string name, int leaves) => AddNode([.. Enumerable.Range(0, leaves).Select(i => AddLeaf($"{name} {i}"))]);

    public Cid Pin(Cid cid, string name = "", int depth = -1, PinType type = PinType.Data, Cid reference = default)
    {
        var options = new PinOptions { Name = name, Mode = PinDepth.ToMode(depth) };
        Entries.Add(new() { Cid = cid, Type = type, MaxDepth = depth, Reference = reference, Allocations = [], Options = options });
        return cid;
    }

    public void AddRecord(string name) =>
        Pin(Cid.CreateV1(Multicodec.Raw, Multihash.Create(MultihashCode.Identity, Encoding.UTF8.GetBytes(name))), name, type: PinType.Meta);

    /// <summary>Pins a file of two leaves in two shards, and returns its root.</summary>
    public Cid PinSharded(string name, bool hasPages = false)
    {
        Cid[] leaves = [AddLeaf($"{name} 0"), AddLeaf($"{name} 1")];
        var root = AddNode(leaves);
        Cid[] shards = [AddList(leaves[0]), AddList(leaves[1], Cid.CreateV1(Multicodec.Raw, root.Multihash))];
        Array.ForEach(shards, shard => Pin(shard, $"{name}-shard", depth: 1, PinType.Shard));
        var list = AddList(shards);
        if (hasPages)
        {
            Pin(ShardParts.GetPagePin(list), $"{name}-page", depth: 1, PinType.Shard);
            list = AddList(list);
        }

        Pin(list, $"{name}-list", depth: 0, PinType.ClusterDag, root);
        return Pin(root, name, type: PinType.Meta, reference: list);
    }

    /// <summary>Adds one entry of every kind. The committed sample backup has this content, so it must not change.</summary>
    public FakeCluster AddEverything()
    {
        AddRecord("user");
        var file = Pin(AddFile("file", 6), "file");
        AddRecord("claim");
        Pin(AddNode(file, AddFile("other", 2), file), "directory");
        Pin(AddLeaf("raw"), "raw");
        Pin(AddJson(AddJson(), AddLeaf("below json")), "json");
        Pin(AddList(Cid.Parse("bafkqaaa"), AddLeaf("below cbor")), "cbor");
        Pin(AddNode(CidPrefix.V1.Sum(Multicodec.Raw, "not stored"u8)), "direct", depth: 0);
        PinSharded("sharded");
        return this;
    }

    public void AssertEquals(FakeCluster other)
    {
        Assert.Equal(Entries.Select(ToLine), other.Entries.Select(ToLine));
        Assert.Equal(Describe(this), Describe(other));

        static IEnumerable<string> Describe(FakeCluster cluster) =>
            cluster.Blocks.Select(block => $"{block.Key} {Convert.ToHexString(block.Value)}").Order();
    }

    public IAsyncEnumerable<PinsetPiece> ExportPinsetAsync(CancellationToken cancellationToken) =>
        Entries.SelectMany(ToLine).Chunk(777).Select(piece => new PinsetPiece(piece, IsPartial)).ToAsyncEnumerable();

    public async IAsyncEnumerable<FetchedBlock> ReadBlocksAsync(
        IReadOnlyList<BlockRequest> blocks, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        Assert.InRange(blocks.Count, 1, 1000);
        await Task.Yield();
        foreach (var (index, request) in blocks.Index())
        {
            Requests.Add(request);
            var data = Blocks.GetValueOrDefault(request.Cid.Multihash);

            // A cluster does not look for the links of a direct pin.
            var isListed = ListedLinks.TryGetValue(request.Cid, out var links)
                && Entries.Find(pin => pin.Cid == request.Pin) is not { MaxDepth: 0 };
            yield return (Fails(request) ?? (data is null ? ProblemKind.Failed : null)) is { } kind
                ? new(index, default, []) { Failure = (kind, "no holder has it") }
                : new(index, data, isListed ? links! : []) { IsListed = isListed };
        }
    }

    public Task<IReadOnlyList<ItemResult>> RestoreRecordsAsync(
        ReadOnlyMemory<byte> lines, bool validateOnly, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<ItemResult>>([.. Parse(lines).Select(record => Commit([record], validateOnly))]);

    public async Task<IReadOnlyList<ItemResult>> RestorePinsAsync(
        IAsyncEnumerable<PinPart> parts, bool validateOnly, CancellationToken cancellationToken)
    {
        var pins = new List<(Pin[] Entries, List<Cid> Blocks, Cid Base)>();
        await foreach (var part in parts)
        {
            switch (part)
            {
                case PinPart.Start(var lines) start:
                    pins.Add((Parse(lines), [], start.Base));
                    break;
                case PinPart.Content(var cid, var data):
                    Assert.False(validateOnly);
                    Assert.Equal(cid, Add(cid.Codec, data.ToArray(), cid.Version));
                    pins[^1].Blocks.Add(cid);
                    break;
            }
        }

        Assert.InRange(pins.Count, 1, 1000);

        // The root of a sharded file must come in a later call than its parts.
        Assert.Single(pins.DistinctBy(pin => pin.Entries[0].Type == PinType.Meta));
        foreach (var pin in validateOnly ? [] : pins)
            Received[pin.Entries[0].Cid] = pin.Blocks;
        Bases.AddRange(pins.Select(pin => pin.Base).Where(cid => cid.IsDefined));
        Assert.All(Bases, cid => Assert.Contains(Entries, entry => entry.Cid == cid));
        return [.. pins.Select(pin => Commit(pin.Entries, validateOnly) with { IsCompleted = pin.Base.IsDefined && CompletesVersions })];
    }

    public Task<CopyCheck> CheckCopiesAsync(Cid pin, bool isRestored, CancellationToken cancellationToken) =>
        Task.FromResult(Checks(pin, isRestored));

    private static Pin[] Parse(ReadOnlyMemory<byte> lines) =>
        [.. new LineSplitter().Split(lines).Select(line => ApiJsonReader.ReadPin(line))];

    private ItemResult Commit(Pin[] entries, bool validateOnly)
    {
        if (Refuses(entries[0]) is { } outcome)
            return new(outcome, "refused");
        var absent = Array.FindAll(entries, entry => !Entries.Exists(present => present.Cid == entry.Cid));
        if (!validateOnly)
            Entries.AddRange(absent);
        return new(absent.Length == 0 ? ItemOutcome.Present : ItemOutcome.Restored);
    }
}
