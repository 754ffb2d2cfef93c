using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Model;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.Pinning;

public sealed class ExpiryDiagnosisTests
{
    [Fact]
    public async Task An_expired_pin_that_waits_for_a_silent_peer_is_reported_with_the_cure()
    {
        await using var peer = new TestPeer(wrap: static inner => new FakePeersetConsensus(inner, Self));
        ((FakePeersetConsensus)peer.Consensus).Trusted.Add(Id(1));
        var diagnosis = new ExpiryDiagnosis(Self, peer.Consensus, new KnownMembers(peer.Consensus, peer.Clock), peer.Metrics, peer.Clock);
        var options = Factors(1, 1) with { ExpireAt = GoTime.Now(peer.Clock).Add(GoDuration.FromSeconds(60)) };
        await peer.ForceAsync(Request(1, options) with { Allocations = [Id(1)] });
        Assert.Null(await diagnosis.RunAsync(default));

        peer.Clock.Advance(TimeSpan.FromMinutes(2));
        var finding = await diagnosis.RunAsync(default);
        Assert.EndsWith($"needs 2 of the 2 known peers, and these do not respond: {Id(1)}.", finding!.Description);
        Assert.Contains("peers drain", finding.Cure);

        peer.HaveFreeSpace(1);
        Assert.Null(await diagnosis.RunAsync(default));
    }
}
