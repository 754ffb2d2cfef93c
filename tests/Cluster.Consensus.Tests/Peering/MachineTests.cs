using Cluster.Consensus.Peering;

namespace Cluster.Consensus.Tests.Peering;

public sealed class MachineTests
{
    [Theory]
    [InlineData("first boot", true)]
    [InlineData("second boot", false)]
    public async Task Peers_with_one_boot_ID_learn_that_they_share_a_machine(string otherBootId, bool isShared)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await using var local = await PeeringTestPeer.StartAsync();
        await using var other = await PeeringTestPeer.StartAsync();
        using var watcher = new MachineWatcher(local.Network.Host, local.Latest, "first boot");
        using var announcer = new MachineWatcher(other.Network.Host, other.Latest, otherBootId);

        await local.DialAsync(other, limit.Token);

        await Eventually.HoldsAsync(() => local.Latest.GetMachine(other.Id) is not null);
        Assert.Equal(isShared, local.Latest.GetMachine(other.Id) == local.Latest.GetMachine(local.Id));
    }
}
