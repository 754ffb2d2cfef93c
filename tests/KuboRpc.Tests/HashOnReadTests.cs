using System.Security.Cryptography;
using Cluster.Testing.LocalIpfs;
using Ipld;

namespace KuboRpc.Tests;

/// <summary>The behaviour of Kubo that lets a new pin of a piece count as its hash.</summary>
public sealed class HashOnReadTests
{
    [KuboTheory]
    [InlineData(Multicodec.Raw)]
    [InlineData(Multicodec.DagPb)]
    public async Task Kubo_pins_nothing_above_a_corrupt_leaf(ulong codec)
    {
        await using var ipfs = await IpfsDaemon.StartAsync(new()
        {
            Implementation = IpfsImplementation.Kubo,
            ConfigureKubo = static json => json["Datastore"]!["HashOnRead"] = true,
        });
        await using var kubo = new KuboClient(new KuboOptions { Address = KuboEndpoint.Parse(ipfs.ApiMultiaddress) });
        var (good, rotten) = (CreateLeaf(), CreateLeaf());
        var leaf = new KuboBlock(CidPrefix.V1.Sum(codec, good), good);
        var node = DagPbNode.Encode([new(leaf.Cid, "0000", 1)], null);
        var piece = new KuboBlock(CidPrefix.V1.Sum(Multicodec.DagPb, node), node);
        await kubo.PutBlockAsync(leaf);
        var file = Directory.GetFiles(Path.Combine(ipfs.Repository, "blocks"), "*.data", SearchOption.AllDirectories)
            .Single(path => File.ReadAllBytes(path).AsSpan().SequenceEqual(good));
        await File.WriteAllBytesAsync(file, rotten);

        await Assert.ThrowsAnyAsync<KuboException>(ImportAsync);
        await Assert.ThrowsAnyAsync<KuboException>(() => kubo.PinAsync(new KuboPinRequest { Cid = piece.Cid }, null, default));
        Assert.False(await kubo.IsPinnedAsync(piece.Cid));

        await File.WriteAllBytesAsync(file, good);
        await ImportAsync();
        Assert.True(await kubo.IsPinnedAsync(piece.Cid));

        Task ImportAsync() => kubo.ImportAsync(new[] { leaf, piece }.ToAsyncEnumerable(), ImportTests.Pinning(piece.Cid));

        static byte[] CreateLeaf() => DagPbNode.Encode([], RandomNumberGenerator.GetBytes(100));
    }
}
