using System.Buffers;
using System.Text;
using System.Text.Json.Nodes;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Tests.Collecting;

/// <summary>Fills a Kubo with a random DAG in every codec that it knows, and keeps random parts of it in every way.</summary>
internal sealed class RandomRepository(CollectorFixture peer, Random random)
{
    private const ulong Cbor = 0x51;
    private const ulong GitRaw = 0x78;
    private const ulong Json = 0x0200;

    private readonly List<Cid> _all = [];

    /// <summary>The stored dag-pb nodes with links that Kubo pins recursively.</summary>
    public List<Cid> PinnedNodes { get; } = [];

    public async Task FillAsync()
    {
        await AddFilesAsync();
        for (var i = 0; i < 150; i++)
            _all.Add(await CreateAsync(kind: i % 14));

        foreach (var cid in Pick(6))
            await peer.CallAsync($"pin/add?arg={cid}&name=by-hand");
        foreach (var cid in Pick(4))
        {
            if (!await peer.Client.IsPinnedAsync(cid))
                await peer.CallAsync($"pin/add?arg={cid}&recursive=false");
        }

        // A pin keeps one block as a leaf and as a node, in either order. The only way to the last leaf leads through that node.
        foreach (var isLeafFirst in (bool[])[true, false])
        {
            var hidden = await PutNodeAsync([await CreateAsync(kind: 0)]);
            var (asLeaf, parent) = (AsRaw(hidden), await PutNodeAsync([hidden]));
            await peer.CallAsync($"pin/add?arg={await PutNodeAsync(isLeafFirst ? [asLeaf, parent] : [parent, asLeaf])}");
            PinnedNodes.AddRange([hidden, parent]);
        }

        // The anchor of a piece and a shard link blocks without what is below them. The list of the shards has a direct pin.
        var piece = AnchorBuilder.CreateNode(Pick(5).Select(AsRaw));
        await peer.PutAsync(piece);
        var shard = await PutAsync(Multicodec.DagCbor, DagCbor.EncodeIndexedLinks([.. Pick(5).Select(AsRaw)]));
        await peer.CallAsync($"pin/add?arg={piece.Cid}&arg={shard}");
        var list = await PutAsync(Multicodec.DagCbor, DagCbor.EncodeIndexedLinks([shard, Pick(1)[0]]));
        await peer.CallAsync($"pin/add?recursive=false&arg={list}");

        // Kubo's file system lacks a node, and has a write that was not flushed.
        await peer.CallAsync($"files/cp?arg=/ipfs/{await PutNodeAsync([.. Pick(2), CreateAbsent()])}&arg=/linked{random.Next()}");
        await peer.CallAsync($"files/write?arg=/written{random.Next()}&create=true&flush=false", CreateBytes(300_000));

        // The tracker keeps a pin that Kubo has lost, fetches that are unfinished or have not begun, and a node that cannot be decoded.
        var unfinished = await PutNodeAsync([await PutNodeAsync([.. Pick(2), CreateAbsent()]), CreateAbsent(), Pick(1)[0]]);
        Cid[] kept = [Pick(1)[0], unfinished, CreateAbsent(), await PutAsync(Multicodec.DagPb, [0xFF, .. CreateBytes(20)])];

        // Kubo has no decoder for a key, and so cannot pin one under its own CID.
        foreach (var root in kept.Append(await PutAsync(Multicodec.Libp2pKey, CreateBytes(36))))
            peer.Pinset.Records[root] = new(IsLocal: true, MaxDepth: -1);
    }

    private static Cid AsRaw(Cid cid) => Cid.CreateV1(Multicodec.Raw, cid.Multihash);

    private static byte[] EncodeNode(IEnumerable<Cid> links, string label) =>
        DagPbNode.Encode([.. links.Select((cid, i) => new DagPbLink(cid, $"{label}{i}", 0))], new byte[] { 8, 1 });

    private async Task AddFilesAsync()
    {
        string[] formats = ["cid-version=0", "cid-version=1", "trickle=true", "hash=blake2b-256", "hash=sha3-512&inline=true"];
        foreach (var options in formats)
        {
            var added = await peer.CallAsync($"add?pin=false&chunker=size-100&max-file-links=3&{options}", CreateBytes(1010));
            _all.Add(Cid.Parse((string)JsonNode.Parse(added)!["Hash"]!));
        }
    }

    private async Task<Cid> CreateAsync(int kind)
    {
        var (links, label) = (Pick(random.Next(1, 4)), random.Next());
        var members = string.Join(',', links.Select(static cid => $$"""{"x":{"/":"{{cid}}"} }"""));
        var json = Encoding.UTF8.GetBytes($$"""{"a":[{{members}}],"n":{{label}}}""");
        return kind switch
        {
            < 3 => await PutAsync(Multicodec.Raw, CreateBytes(50)),
            3 => await PutNodeAsync(links),
            4 => Cid.CreateV0((await PutNodeAsync(links)).Multihash),
            5 => await EncodeAsync("dag-cbor", json),
            6 => await EncodeAsync("dag-json", json),
            7 => await PutAsync(Json, Encoding.ASCII.GetBytes($$"""{"n":{{label}}}""")),
            8 => await PutAsync(Cbor, EncodeText($"{label}")),
            9 => await EncodeAsync("dag-jose", CreateSignature(links[0].ToV1())),
            10 => await CreateGitTreeAsync(),
            11 => AsRaw(await PutAsync(Multicodec.Libp2pKey, CreateBytes(36))),
            12 => await CreateInlineAsync(),
            _ => AsRaw(links[0]),
        };
    }

    private async Task<Cid> CreateInlineAsync()
    {
        var node = EncodeNode([await PutNodeAsync(Pick(1))], "i");
        return Cid.CreateV1(Multicodec.DagPb, Multihash.Create(MultihashCode.Identity, node));
    }

    private async Task<Cid> CreateGitTreeAsync()
    {
        var blob = await PutAsync(GitRaw, [.. "blob 8\0"u8, .. CreateBytes(8)], MultihashCode.Sha1);
        return await PutAsync(GitRaw, [.. "tree 29\0100644 a\0"u8, .. blob.Multihash.Digest], MultihashCode.Sha1);
    }

    private byte[] CreateSignature(Cid payload) => Encoding.ASCII.GetBytes(new JsonObject
    {
        ["payload"] = System.Buffers.Text.Base64Url.EncodeToString(payload.Bytes),
        ["signatures"] = new JsonArray(new JsonObject
        {
            ["protected"] = "eyJhbGciOiJFZERTQSJ9",
            ["signature"] = System.Buffers.Text.Base64Url.EncodeToString(CreateBytes(64)),
        }),
    }.ToJsonString());

    private static byte[] EncodeText(string text)
    {
        var writer = new ArrayBufferWriter<byte>();
        DagCbor.WriteText(writer, text);
        return writer.WrittenSpan.ToArray();
    }

    private async Task<Cid> EncodeAsync(string codec, byte[] json) =>
        Cid.Parse((string)JsonNode.Parse(await peer.CallAsync($"dag/put?store-codec={codec}", json))!["Cid"]!["/"]!);

    private Task<Cid> PutNodeAsync(Cid[] links) => PutAsync(Multicodec.DagPb, EncodeNode(links, $"{random.Next()}-"));

    private async Task<Cid> PutAsync(ulong codec, byte[] data, ulong hash = MultihashCode.Sha2_256)
    {
        var cid = new CidPrefix(1, hash).Sum(codec, data);
        await peer.PutAsync(new KuboBlock(AsRaw(cid), data));
        return cid;
    }

    private Cid CreateAbsent() => CidPrefix.V1.Sum(Multicodec.DagPb, CreateBytes(20));

    private Cid[] Pick(int count) => [.. Enumerable.Range(0, count).Select(_ => _all[random.Next(_all.Count)]).Distinct()];

    private byte[] CreateBytes(int count)
    {
        var bytes = new byte[count];
        random.NextBytes(bytes);
        return bytes;
    }
}
