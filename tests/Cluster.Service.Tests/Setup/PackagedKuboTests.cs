using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Model.Configuration;
using Cluster.Service.Doctor;
using Cluster.Supervision;
using KuboRpc;

namespace Cluster.Service.Tests.Setup;

/// <summary>The choice of the packaged Kubo, and the advice of <c>doctor</c> to upgrade Kubo.</summary>
public sealed class PackagedKuboTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("packaged-").FullName;
    private readonly Dictionary<string, string> _environment = [];

    private ConfigurationFolder Folder => new($"{_root}/peer");

    private string Package => $"{_root}/package";

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void A_named_Kubo_comes_before_an_installed_one_and_that_before_the_packaged_one()
    {
        _environment["PATH"] = $"{_root}/bin";
        var packaged = Create("package/ipfs");
        Assert.Equal(packaged, Find("ipfs"));

        var installed = Create("bin/ipfs");
        Assert.Equal(installed, Find("ipfs"));

        Assert.Throws<StartupException>(() => Find($"{_root}/named/ipfs"));
        var named = Create("named/ipfs");
        Assert.Equal(named, Find(named));
    }

    [Theory]
    [InlineData("", "daemon --init --with-ipfs --consensus raft")]
    [InlineData("CLUSTER_INVITE", "daemon --init --with-ipfs")]
    [InlineData("CLUSTER_INVITE_FILE", "daemon --init --with-ipfs")]
    [InlineData("CLUSTER_IPFSHTTP_NODEMULTIADDRESS", "daemon")]
    [InlineData("KUBERNETES_SERVICE_HOST", "daemon")]
    public void A_new_container_runs_its_own_Kubo_unless_another_one_is_meant(string variable, string expected)
    {
        Create("package/ipfs");
        (_environment["IPFS_CLUSTER_CONSENSUS"], _environment[variable]) = ("raft", "set");

        Assert.Equal(expected, Start());
    }

    [Theory]
    [InlineData(false, "daemon --init --with-ipfs")]
    [InlineData(true, "daemon")]
    public void A_container_keeps_the_IPFS_daemon_of_its_first_start(bool wasListening, string expected)
    {
        Create("package/ipfs");
        Assert.Equal(expected, Start(wasListening));
        Create("peer/service.json");

        Assert.Equal(expected, Start(!wasListening));
    }

    [Fact]
    public void An_image_without_Kubo_expects_another_IPFS_daemon() => Assert.Equal("daemon", Start());

    [Theory]
    [InlineData("kubo/0.40.1/39f8a65", """["auto"]""", true)]
    [InlineData("kubo/0.42.0", """["/dnsaddr/bootstrap.libp2p.io/p2p/Qm"]""", true)]
    [InlineData("kubo/0.40.1/39f8a65", """["/ip4/10.0.0.1/tcp/4001/p2p/Qm"]""", false)]
    [InlineData("kubo/0.40.1/39f8a65", "null", false)]
    [InlineData("kubo/0.43.2/", """["auto"]""", false)]
    [InlineData("js-ipfs/0.40.1", """["auto"]""", false)]
    public void Doctor_advises_an_upgrade_of_Kubo_only_in_the_public_network(string agent, string bootstrap, bool advises)
    {
        var findings = VersionDiagnosis.Check(agent, KuboTraits.HasPublicBootstrap(bootstrap));

        Assert.Equal(advises, findings.Length > 0);
        Assert.All(findings, static finding => Assert.True(finding.IsNote));
    }

    private string Create(string name)
    {
        var path = Path.Combine(_root, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, "");
        return path;
    }

    private string Start(bool isKuboListening = false) =>
        string.Join(' ', ContainerCommand.Prepare(Folder, _environment, Package, isKuboListening));

    private string Find(string binary)
    {
        var context = new ConfigurationContext { Folder = Folder.Root, Environment = _environment, HostName = "one" };
        var defaults = DefaultConfiguration.Defaults("crdt", "pebble", new byte[32], context);
        return KuboSetup.FindBinary(defaults with { Kubo = defaults.Kubo with { Binary = binary } }, _environment, Package);
    }
}
