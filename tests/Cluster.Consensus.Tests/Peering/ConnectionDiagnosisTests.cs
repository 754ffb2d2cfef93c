using Cluster.Consensus.Peering;
using Cluster.Testing.LocalIpfs;
using Libp2p;

namespace Cluster.Consensus.Tests.Peering;

public sealed class ConnectionDiagnosisTests
{
    private readonly CancellationToken _limit = new CancellationTokenSource(TimeSpan.FromSeconds(120)).Token;

    [Fact]
    public async Task A_peer_with_another_secret_is_named_on_both_sides()
    {
        var patient = PeeringTestPeer.Section(new byte[32]) with { DialPeerTimeout = Model.GoDuration.FromMinutes(1) };
        await using var member = await PeeringTestPeer.StartAsync();
        await using var stranger = await PeeringTestPeer.StartAsync(PeeringTestPeer.SettingsFor(patient));
        stranger.Peering.Peerstore.AddPriorityPeer(member.Address);

        var finding = Assert.Single(await new ConnectionDiagnosis(stranger.Peering).RunAsync([], _limit));
        Assert.Equal(("secret", false), (finding.Topic, finding.IsNote));

        await member.Log.LineWithAsync("a different cluster secret", _limit);
        finding = Assert.Single(await new ConnectionDiagnosis(member.Peering).RunAsync([], _limit));
        Assert.Equal(("127.0.0.1 has tried to connect with another secret", true), (finding.Description, finding.IsNote));
    }

    [Fact]
    public async Task A_closed_port_is_a_problem_unless_the_peer_is_a_former_member()
    {
        using var ports = PortReservation.Take();
        await using var peer = await PeeringTestPeer.StartAsync();
        await using var other = await PeeringTestPeer.StartAsync();
        var away = TestPeer.Id(1);
        peer.Network.Host.Peerstore.AddAddress(Multiaddr.Parse($"/ip4/127.0.0.1/tcp/{ports.First}/p2p/{away}"), AddressTtl.Permanent);
        var diagnosis = new ConnectionDiagnosis(peer.Peering);
        Assert.True(await diagnosis.RunAsync([], _limit) is [{ Topic: "ports", IsNote: false }]);

        await peer.DialAsync(other, _limit);

        Assert.True(await diagnosis.RunAsync([other.Id, away], _limit) is [{ Topic: "ports", IsNote: false }]);
        Assert.True(await diagnosis.RunAsync([other.Id], _limit) is [{ Topic: "ports", IsNote: true }]);
    }
}
