using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cluster.Connector.Uploads;
using Cluster.Testing.LocalIpfs;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;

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
        var journal = new UploadJournal(_folder, NullLogger.Instance);
        var pins = new PinKeeper(kubo, journal, new FakePinset(), TimeProvider.System, NullLogger.Instance);
        var root = await AddFileAsync();

        await pins.MakeDirectAsync(root, default);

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
