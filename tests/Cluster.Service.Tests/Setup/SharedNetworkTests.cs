using Cluster.Hosting;
using Cluster.Hosting.Configuration;

namespace Cluster.Service.Tests.Setup;

public sealed class SharedNetworkTests : IDisposable
{
    private readonly ConfigurationFolder _peer = new(ServiceProcessFixture.NewFolder());

    private string Shared => Path.Combine(_peer.Root, "shared");

    public void Dispose() => Directory.Delete(_peer.Root, recursive: true);

    [Fact]
    public void A_new_cluster_is_private_and_stays_so_without_its_shared_volume()
    {
        var key = Write("");
        Assert.Matches("^[0-9a-f]{64}$", key);
        File.WriteAllText(_peer.Configuration, "{}");
        File.Delete(Shared);

        Assert.Equal(key, Write("private"));
        Assert.Contains("another network", Reject("public"));
    }

    [Theory]
    [InlineData("public", false)]
    [InlineData("", true)]
    public void A_cluster_is_public_if_that_is_asked_for_or_if_an_earlier_release_has_made_it(string wanted, bool exists)
    {
        if (exists)
            File.WriteAllText(_peer.Configuration, "{}");

        Assert.Equal("public", Write(wanted));
        Assert.Contains("another network", Reject("private"));
    }

    [Fact]
    public void A_peer_that_joins_must_name_its_network()
    {
        Assert.Contains("joins a cluster", Reject("", InviteTests.Address));
        Assert.Contains("64 hexadecimal digits", Reject("lan", InviteTests.Address));

        Assert.Equal(new string('a', 64), Write(new string('A', 64), InviteTests.Address));
    }

    private string Write(string wanted, string peers = "")
    {
        SharedNetwork.Write(Shared, _peer, new Dictionary<string, string> { ["IPFS_NETWORK"] = wanted, ["CLUSTER_PEERADDRESSES"] = peers });
        return File.ReadAllText(Shared).Trim();
    }

    private string Reject(string wanted, string peers = "") => Assert.Throws<StartupException>(() => Write(wanted, peers)).Message;
}
