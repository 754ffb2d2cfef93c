using Libp2p.Tests.Networks;

namespace Cluster.EndToEnd.Tests.Setup;

/// <summary>Tests of invites across clouds and recoveries, and of recovery as root.</summary>
[Trait("Category", "EndToEnd")]
public sealed class RejoiningTests
{
    private const string Service = "ipfs-cluster-service";
    private const string Daemon = Service + " daemon --init --with-ipfs";

    /// <summary>Each machine has a private address, and the router maps a public one to it. Nothing else passes.</summary>
    private const string Clouds = """
        machine internet; ip netns exec ${p}internet sysctl -qw net.ipv4.ip_forward=1
        n=0; for m in one two; do
          n=$((n + 1)); machine $m; switch lan$n; cable $m 10.$n.0.2/24 lan$n eth0; cable internet 10.$n.0.1/24 lan$n e$n
          gateway $m 10.$n.0.1
        done
        ip netns exec ${p}internet nft 'table ip clouds {
          chain in { type nat hook prerouting priority -100; dnat to ip daddr map { 203.0.113.1 : 10.1.0.2, 203.0.113.2 : 10.2.0.2 }; }
          chain out { type nat hook postrouting priority 100; snat to ip saddr map { 10.1.0.2 : 203.0.113.1, 10.2.0.2 : 203.0.113.2 }; }
          chain pass { type filter hook forward priority 0; policy drop; ct status dnat accept; }; }'
        """;

    [MachineFact, Trait("Category", "Long")]
    public async Task Peers_and_their_Kubos_meet_across_two_clouds()
    {
        await using var network = await Network.CreateAsync(Clouds);
        await using MachineFixture one = new(network, "one", PublishedPrograms.Out), two = new(network, "two", PublishedPrograms.Out);
        await one.StartAsync(Daemon + " --ipfs-network private");
        Assert.Contains("The addresses are private", await one.RunAsync(Service + " invite"));
        Assert.DoesNotContain("The addresses are private", await one.RunAsync(Service + " invite --address 203.0.113.1"));

        await two.StartAsync((await one.RunAsync(Service + " invite --address 203.0.113.1 2>/dev/null")).Trim());

        await two.ObserveAsync("sleep 1; curl -s -X POST 127.0.0.1:5001/api/v0/swarm/peers", static text => text.Contains("203.0.113.1"));
        Assert.Contains("no problems", await one.RunAsync(Service + " doctor"));
    }

    [MachineFact, Trait("Category", "Long")]
    public async Task A_cleaned_Raft_peer_follows_its_invite_even_after_a_start_without_it()
    {
        await using var network = await MachineFixture.CreateNetworkAsync("one", "two");
        await using MachineFixture one = new(network, "one", PublishedPrograms.Out), two = new(network, "two", PublishedPrograms.Out);
        await one.StartAsync(Daemon + " --consensus raft --ipfs-network private");
        var cid = (await one.RunAsync("echo kept >file; ipfs-cluster-ctl add -Q file | cat")).Trim();
        var invited = (await one.RunAsync(Service + " invite 2>/dev/null")).Trim();
        await two.StartAsync(invited);
        await two.RunAsync("ipfs-cluster-ctl peers rm --force $(jq -r .id .ipfs-cluster/identity.json)");
        await two.WaitForExitAsync();
        await two.RunAsync(Service + " state cleanup --force");
        await two.StartAsync(Daemon);
        Assert.DoesNotContain(cid, await two.RunAsync("ipfs-cluster-ctl pin ls | cat"));
        Assert.Equal(0, await two.SignalAsync("TERM"));

        await two.StartAsync(invited);
        await two.ObserveAsync($"sleep 1; ipfs-cluster-ctl status --local {cid} | cat", static text => text.Contains("PINNED"));

        // The survivor of two peers has no majority.
        await one.SignalAsync("KILL");
        Assert.Equal("kept", (await two.RunAsync($"ipfs-cluster-ctl cat {cid} | cat")).Trim());
    }

    [MachineFact]
    public async Task Commands_of_root_leave_only_files_of_the_peers_owner()
    {
        const string Peer = Service + " --config peer";
        await using var network = await MachineFixture.CreateNetworkAsync("one");
        await using var one = new MachineFixture(network, "one", PublishedPrograms.Out);
        await one.RunAsync("chmod 755 .; install -d -m 700 -o 4321 -g 4321 peer; install -d -m 700 private hidden hidden/work");

        // The owner cannot reach root's working directory.
        const string LowPort = "CLUSTER_CONTENT_LISTENMULTIADDRESS=/ip4/127.0.0.1/tcp/80";
        await one.StartAsync($"env -C hidden/work {LowPort} {Service} --config ../../peer daemon --init --with-ipfs --ipfs-network local");
        await one.ObserveAsync("curl -si 127.0.0.1:80", static text => text.StartsWith("HTTP/"));
        Assert.Matches(@"Uid:(\s+4321){4}\s", await one.RunAsync($"grep Uid /proc/{one.ProcessId}/status"));
        await one.RunAsync("echo kept >file; ipfs-cluster-ctl add file");
        Assert.Equal(0, await one.SignalAsync("TERM"));
        await one.RunAsync($"""
            umask 077
            {Peer} state export -f private/pins.json
            echo junk >peer/consensus/CURRENT
            {Peer} state import --force private/pins.json
            {Peer} state cleanup --force
            {Peer} open-apis
            {Peer} secure-services
            """);

        Assert.Equal("private/pins.json", (await one.RunAsync("find peer private/* ! -user 4321")).Trim());
    }

    [MachineFact]
    public async Task Root_stays_root_in_its_own_directory_with_the_identity_of_another_user()
    {
        await using var network = await MachineFixture.CreateNetworkAsync("one");
        await using var one = new MachineFixture(network, "one", PublishedPrograms.Out);
        await one.RunAsync($"chmod 755 .; {Service} --config peer init; chmod 755 peer; chown 4321:4321 peer/identity.json");

        await one.RunAsync($"{Service} --config peer secure-services");

        Assert.Equal("peer/identity.json", (await one.RunAsync("find peer ! -user 0 -o ! -group 0")).Trim());
    }

    [MachineFact]
    public async Task Root_runs_a_follower_as_its_owner()
    {
        const string Follow = "ipfs-cluster-follow --config followers photos";
        await using var network = await MachineFixture.CreateNetworkAsync("one");
        await using var one = new MachineFixture(network, "one", PublishedPrograms.Out);
        await one.RunAsync($"chmod 755 .; {Follow} init http://127.0.0.1:1/photos.json; chown -R 4321:4321 followers");

        // The budget is saved before the start fails.
        await one.RunAsync($"CLUSTER_KUBO_BINARY=missing {Follow} run --max-size 1GB", exitCode: 1);

        Assert.Equal("4321\n4321\n4321", (await one.RunAsync("stat -c %u followers/photos/*")).Trim());
        Assert.Contains("needs a login of the user", await one.RunAsync($"{Follow} run --install", exitCode: 1));
    }
}
