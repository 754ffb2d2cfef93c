using System.Text;
using System.Text.Json.Nodes;
using Cluster.Contracts;
using Cluster.Gateway.Tests.Http;
using Cluster.Testing.LocalIpfs;
using Ipld;

namespace Cluster.Gateway.Tests.IpfsProxy;

/// <summary>The proxy's imports beside those of Kubo itself.</summary>
public sealed class KuboImportTests : IAsyncLifetime
{
    private const string Multipart = "Content-Type: multipart/form-data; boundary=boundary";

    private static readonly (string Path, string Content)[] Files =
    [
        .. Enumerable.Range(0, 40).Select(i => ($"d/f{i}", $"{i}")),
        ("d/long", string.Join(' ', Enumerable.Range(0, 1000))),
        .. Enumerable.Range(0, 12).Select(i => ($"d/sub/g{i}", $"{i}")),
        ("second/empty", ""),
        ("top", "file"),
    ];

    private readonly List<string> _differences = [];
    private IpfsDaemon _kubo = null!;
    private ProxyFixture _proxy = null!;

    public async ValueTask InitializeAsync()
    {
        _kubo = await IpfsDaemon.StartAsync(new IpfsDaemonOptions { Implementation = IpfsImplementation.Kubo });
        _proxy = await ProxyFixture.StartAsync(null, s => s with { NodeAddress = Libp2p.Multiaddr.Parse(_kubo.ApiMultiaddress) });
    }

    public async ValueTask DisposeAsync()
    {
        await _proxy.DisposeAsync();
        await _kubo.DisposeAsync();
    }

    [KuboFact]
    public async Task Options_and_import_settings_give_the_CIDs_of_Kubo()
    {
        string[] queries =
        [
            "", "w=True", "t=1&s=size-16", "raw-leaves", "cid-version=1&raw-leaves=0", "hash=blake3", "cid-base=base36",
            "upgrade-cidv0-in-output=true", "s=size-16&max-file-links=4", "s=size-16&max-file-links=3&trickle=true",
            "max-directory-links=5", "max-directory-links=11", "max-directory-links=12", "max-directory-links=42",
            "max-directory-links=5&max-hamt-fanout=8", "max-directory-links=5&max-hamt-fanout=32",
            "max-directory-links=5&max-hamt-fanout=1024",
        ];
        foreach (string query in queries)
            Compare(query, Files);

        Call("config/profile/apply?arg=unixfs-v1-2025");
        foreach (string query in (string[])["chunker=size-16", "cid-version=0", "raw-leaves=false"])
            Compare(query, Files);
        Compare("", [("large", new string('a', 1_100_000))]);

        // The block of d/sub has 558 bytes. Kubo reads the threshold at its start.
        Call("config?arg=Import.UnixFSHAMTDirectorySizeThreshold&arg=558B");
        Call("config?arg=Import.UnixFSHAMTDirectoryMaxFanout&arg=16&json=true");
        await _kubo.RestartAsync();
        Compare("quiet=true", Files);
        Compare("quieter=true", [.. Files.Select(file => file.Path == "d/sub/g11" ? ("d/sub/g111", file.Content) : file)]);
        Call("config?arg=Import.UnixFSDAGLayout&arg=trickle");
        Compare("s=size-2", Files);
        Compare("s=size-2&t=false", Files);
        Assert.True(_differences.Count == 0, string.Join('\n', _differences));
    }

    [KuboFact]
    public async Task An_import_pins_whole_DAGs_in_the_cluster_and_reports_others()
    {
        (Cid Cid, byte[] Data) leaf = CreateBlock(Multicodec.Raw, [1]), single = CreateBlock(Multicodec.Raw, [2]);
        (Cid Cid, byte[] Data) root = CreateBlock(Multicodec.DagCbor, DagCbor.EncodeIndexedLinks([leaf.Cid]));

        RawAnswer partial = _proxy.Post("dag/import", await CreateCarAsync(root, single), Multipart);
        Assert.Contains(leaf.Cid.ToString(), Assert.Single(partial.Trailers).Value, StringComparison.Ordinal);
        Assert.Equal(200, _proxy.Post("dag/import?pin-roots=0", await CreateCarAsync(leaf), Multipart).Status);
        Assert.Equal([single.Cid.ToByteString()], _proxy.Peer.Cluster.Pins.Keys);

        string whole = _proxy.Post("dag/import?stats=true", await CreateCarAsync(root), Multipart).Body;
        Assert.Contains(root.Cid.ToByteString(), _proxy.Peer.Cluster.Pins.Keys);
        Assert.Contains(leaf.Cid.ToByteString(), _proxy.Peer.Connector.Blocks.Keys);
        Assert.DoesNotContain(root.Cid.ToString(), Call("pin/ls"), StringComparison.Ordinal);
        Assert.Equal(Call("dag/import?stats=true", await CreateCarAsync(root)), whole);
        Assert.Contains("import failed", _proxy.Post("dag/import", CreateBody([("a", "text")]), Multipart).Body, StringComparison.Ordinal);
    }

    private static (Cid, byte[]) CreateBlock(ulong codec, byte[] data) => (CidPrefix.V1.Sum(codec, data), data);

    private static async Task<string> CreateCarAsync(params (Cid Cid, byte[] Data)[] roots)
    {
        using var car = new MemoryStream();
        await CarWriter.WriteHeaderAsync(car, [.. roots.Select(root => root.Cid)], default);
        foreach ((Cid cid, byte[] data) in roots)
            await CarWriter.WriteBlockAsync(car, cid, data, default);
        return CreateBody([("a.car", Encoding.Latin1.GetString(car.ToArray()))]);
    }

    private static string CreateBody((string Path, string Content)[] files) => string.Concat(files.Select(file =>
        $"--boundary\r\nContent-Disposition: form-data; name=\"file\"; filename=\"{Uri.EscapeDataString(file.Path)}\"\r\n\r\n"
        + $"{file.Content}\r\n")) + "--boundary--\r\n";

    private static HashSet<string> ReadCids(string lines) =>
        [.. lines.TrimEnd().Split('\n').Select(line => JsonNode.Parse(line)!).Select(added => $"{added["Name"]} {added["Hash"]}")];

    private void Compare(string query, (string Path, string Content)[] files)
    {
        // With only-hash, Kubo 0.40 ignores max-directory-links for the top directory.
        HashSet<string> cids = ReadCids(Call($"add?pin=false&{query}", CreateBody(files)));
        cids.SymmetricExceptWith(ReadCids(_proxy.Post($"add?{query}", CreateBody(files), Multipart).Body));
        if (cids.Count > 0)
            _differences.Add($"{query}: {string.Join(", ", cids.Take(6))}");
    }

    private string Call(string command, string body = "")
    {
        string headers = $"Host: localhost\r\nConnection: close\r\nContent-Length: {body.Length}\r\n";
        RawAnswer response = RawHttp.Once(
            new System.Net.IPEndPoint(System.Net.IPAddress.Loopback, _kubo.ApiPort),
            $"POST /api/v0/{command} HTTP/1.1\r\n{headers}{(body.Length > 0 ? Multipart + "\r\n" : "")}\r\n{body}");
        Assert.True(response is { Status: 200, Trailers: [] }, $"{command}: {response.Body} {string.Join(' ', response.Trailers)}");
        return response.Body;
    }
}
