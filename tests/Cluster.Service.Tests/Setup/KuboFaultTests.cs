using Cluster.Service.Doctor;
using KuboRpc;

namespace Cluster.Service.Tests.Setup;

/// <summary>The findings of <c>doctor</c> about Kubo's version and its closed ports.</summary>
public sealed class KuboFaultTests
{
    [Theory]
    [InlineData("0.40.1", "DHT traffic", true)]
    [InlineData("0.41.0-rc1", "DHT traffic", true)]
    [InlineData("0.41.0", "DHT traffic", false)]
    [InlineData("0.42.0", "provider record", false)]
    [InlineData("0.43.0", "provider record", true)]
    [InlineData("0.43.1", "provider record", false)]
    [InlineData("0.43.1", "inbound connections", true)]
    [InlineData("0.100.0", "", false)]
    public void A_fault_is_named_from_its_first_version_until_its_fix(string version, string fault, bool isNamed) =>
        Assert.Equal(isNamed, VersionDiagnosis.Check("kubo/" + version, isPublic: true).Any(each => each.Description.Contains(fault)));

    [Theory]
    [InlineData("""{"Strategy":"pinned+mfs"}""", 1)]
    [InlineData("""{"Strategy":"roots"}""", 1)]
    [InlineData("""{"Strategy":"all"}""", 0)]
    [InlineData("""{"Strategy":null}""", 0)]
    [InlineData("7", 0)]
    public void The_lock_on_pins_is_named_only_with_a_strategy_that_takes_it(string provide, int count) =>
        Assert.Equal(count, VersionDiagnosis.Check("kubo/0.41.0", isPublic: false, provide).Length);

    [Theory]
    [InlineData("deploy/compose.yaml")]
    [InlineData("deploy/compose-services.yaml")]
    [InlineData("deploy/kubernetes/peers.yaml")]
    public void The_manifests_name_the_first_Kubo_without_a_known_fault(string file) =>
        Assert.Contains($"ipfs/kubo:v{KuboFaults.Advised}", File.ReadAllText(Path.Combine(RepositoryPaths.Root, file)));

    [Theory]
    [InlineData("/ip4/10.0.0.1/udp/4102/quic-v1 /ip4/10.0.0.1/tcp/4101 /ip6/::1/tcp/4101", "TCP port 4101 or UDP port 4102")]
    [InlineData("/ip4/10.0.0.9/tcp/443/p2p/Qm/p2p-circuit /ip4/10.0.0.1/tcp/\e[2J", "the swarm port (4001 by default)")]
    public void A_closed_port_is_named_by_the_addresses_of_its_Kubo(string addresses, string expected) =>
        Assert.Equal(expected, PeerDiagnosis.NamePorts(new() { Addresses = { addresses.Split(' ') } }));
}
