using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cluster.Contracts;
using Cluster.Testing.LocalIpfs;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Tests;

public sealed class NarrowingTests(IpfsDaemonFixture ipfs) : IClassFixture<IpfsDaemonFixture>, IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("narrowing-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [KuboTheory]
    [InlineData(false, KuboPinStatus.Direct)]
    [InlineData(true, KuboPinStatus.Recursive)]
    public async Task A_recursive_pin_becomes_direct_unless_unpins_are_disabled(bool isDisabled, KuboPinStatus expected)
    {
        var address = KuboEndpoint.Parse(ipfs.Daemon.ApiMultiaddress);
        await using var kubo = new KuboClient(new KuboOptions { Address = address, UnpinDisabled = isDisabled });
        var pins = new KeeperFixture(kubo, _folder).CreateKeeper();
        var root = await AddFileAsync();

        Assert.True(await pins.TryUnpinAsync(new() { Cid = root.ToByteString(), DirectOnly = true, KeepRoot = true }, default));

        Assert.Equal(expected, await kubo.FindPinAsync(root, maxDepth: 0));
        Assert.Equal(KuboPinStatus.Unpinned, await kubo.FindPinAsync(Cid.CreateV1(Multicodec.Raw, root.Multihash), maxDepth: 0));
    }

    private async Task<Cid> AddFileAsync()
    {
        using var client = new HttpClient();
        using var form = new MultipartFormDataContent { { new ByteArrayContent(RandomNumberGenerator.GetBytes(600_000)), "file", "file" } };
        using var response = await client.PostAsync(new Uri(ipfs.Daemon.ApiUri, "add"), form);
        return Cid.Parse((string)JsonNode.Parse(await response.Content.ReadAsStringAsync())!["Hash"]!);
    }
}
