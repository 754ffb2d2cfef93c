using Cluster.EndToEnd.Tests.Setup;
using Libp2p.Tests.Networks;

namespace Cluster.EndToEnd.Tests.Modest;

/// <summary>Two peers behind routers that take another port for each destination, and one with a public address.</summary>
public sealed class MobileRouterTests
{
    private const string Machines =
        """
        switch net; machine cloud; cable cloud 45.0.0.10/24 net eth0
        for side in "boat 1" "van 2"; do
          set -- $side
          switch lan$2; machine nat$2; machine $1
          cable nat$2 45.0.0.$2/24 net wan; cable nat$2 10.$2.0.1/24 lan$2 lan; cable $1 10.$2.0.2/24 lan$2 eth0
          gateway $1 10.$2.0.1; router nat$2
          ip netns exec ${p}nat$2 nft 'flush chain nat out; add rule nat out oifname "wan" masquerade fully-random'
        done
        """;

    [MachineFact, Trait("Category", "Long")]
    public async Task They_read_from_each_other_through_the_third_and_health_names_the_detour()
    {
        await using var network = await Network.CreateAsync(Machines);
        await using MachineFixture cloud = Create("cloud"), boat = Create("boat"), van = Create("van");
        await cloud.StartAsync("ipfs-cluster-service daemon --init --with-ipfs --ipfs-network private");
        var invite = (await cloud.RunAsync("ipfs-cluster-service invite 2>/dev/null")).Trim();
        await boat.StartAsync(invite);
        await van.StartAsync(invite);
        await van.ObserveAsync(
            "ipfs-cluster-ctl health summary | cat", static output => output.Contains("boat and van have no direct connection, so cloud"));

        await boat.ObserveAsync("ipfs-cluster-ctl health metrics freespace | grep -c freespace", static count => count.Trim() == "3");
        var cid = (await boat.RunAsync(
            "seq 2000000 > numbers; ipfs-cluster-ctl add -Q --rmin 1 --rmax 1 --allocations boat numbers 2>/dev/null")).Trim();
        await van.ObserveAsync($"ipfs-cluster-ctl pin ls {cid}", static _ => true);

        await van.RunAsync($"seq 2000000 > numbers; ipfs-cluster-ctl cat {cid} | cmp - numbers");
        await van.RunAsync($"curl -sf http://127.0.0.1:9098/ipfs/{cid} | cmp - numbers");
        await van.RunAsync($"ipfs-cluster-ctl pin add --wait --rmin 2 --rmax 2 --allocations boat,van {cid}");
        await van.ObserveAsync("ipfs-cluster-ctl health summary | cat", static output => output.Contains("Healthy"));

        MachineFixture Create(string name) => new(network, name, PublishedPrograms.Out);
    }
}
