using System.Text.RegularExpressions;

namespace Cluster.EndToEnd.Tests.Setup;

/// <summary>Tests of peers that run their own Kubo, on machines without a way out.</summary>
[Trait("Category", "EndToEnd")]
public sealed partial class OwnKuboTests
{
    private const string Daemon = "ipfs-cluster-service daemon --init --with-ipfs";
    private const string Doctor = "ipfs-cluster-service doctor";
    private const string Ipfs = "IPFS_PATH=~/.ipfs-cluster/ipfs ipfs";

    [MachineFact]
    public async Task Kubo_is_restarted_stops_last_and_does_not_outlive_a_killed_peer()
    {
        await using var network = await MachineFixture.CreateNetworkAsync("one");
        await using var one = new MachineFixture(network, "one", PublishedPrograms.Out);
        await one.StartAsync(Daemon + " --ipfs-network local");
        Assert.Equal("127.0.0.1", (await one.RunAsync("ss -Hlntu | awk '{ print $5 }' | cut -d: -f1 | sort -u")).Trim());
        var link = Link().Match(await one.RunAsync("echo kept >file; ipfs-cluster-ctl add file")).Value;
        Assert.Matches(@"^added \w+ file\s+$", await one.RunAsync("ipfs-cluster-ctl add file | cat"));
        Assert.Matches(@"CID +NAME +SIZE +COPIES.*\s+Qm\w+ .* 1 of 1 ", await one.RunAsync("stty cols 100; ipfs-cluster-ctl pin ls"));
        Assert.Contains("Healthy, but all content is on one machine", await one.RunAsync("ipfs-cluster-ctl health"));

        await one.RunAsync("kill -KILL " + KuboProcess().Match(one.Log).Value);
        await one.ObserveAsync("curl -s " + link, text => text.Trim() == "kept" && one.Log.Contains("exited with code 137, restarting"));

        // A Kubo that had received Ctrl-C itself would have ended before the services.
        Assert.Equal(0, await one.SignalAsync("INT"));
        Assert.Matches("(?s)stopping Consensus component.*stopping the IPFS daemon", one.Log);
        Assert.Equal(2, KuboProcess().Count(one.Log));

        await one.RunAsync($"""{Ipfs} config Datastore.StorageMax 9PB; sed -i 's/"sync": true/"sync": false/' .ipfs-cluster/ipfs/config""");
        await one.StartAsync(
            $"CLUSTER_SECRET={new string('a', 64)} CLUSTER_DISABLEREPINNING=true "
            + $"CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS=/ip4/0.0.0.0/tcp/9094 {Daemon}");
        var findings = await one.RunAsync(Doctor, exitCode: 1);
        Assert.Equal(["repair", "access", "sync"], GetTopics(findings));
        Assert.Contains("note [storage]", findings);
        Assert.Contains("the peer runs with another secret", await one.RunAsync("ipfs-cluster-service invite", exitCode: 1));

        await one.SignalAsync("KILL");
        await one.ObserveAsync("ss -Hlnt", string.IsNullOrWhiteSpace);
    }

    [MachineFact]
    public async Task The_first_key_closes_Kubo_the_content_gateway_and_a_peer_that_was_invited_before()
    {
        const string Status = "curl -s -o /dev/null -w '%{http_code} '";
        await using var network = await MachineFixture.CreateNetworkAsync("one", "two");
        await using MachineFixture one = new(network, "one", PublishedPrograms.Out), two = new(network, "two", PublishedPrograms.Out);
        await one.StartAsync(Daemon);
        var invited = (await one.RunAsync("ipfs-cluster-service invite 2>/dev/null")).Trim();
        var cid = (await one.RunAsync("echo kept >file; ipfs-cluster-ctl add -Q file | cat")).Trim();
        var read = $"{Status} -X POST 127.0.0.1:5001/api/v0/cat?arg={cid}; for p in 8080 9098; do {Status} 127.0.0.1:$p/ipfs/{cid}; done";
        Assert.StartsWith("200 200 200 ", await one.RunAsync(read));

        await one.RunAsync("ipfs-cluster-ctl users add --role admin root; ipfs-cluster-ctl keys create root >key");

        await one.ObserveAsync(read, static statuses => statuses.Trim() == "403 403 401");
        Assert.Single(KuboProcess().Matches(one.Log));
        Assert.Contains("to share it:", await one.RunAsync("CLUSTER_API_KEY=$(cat key) ipfs-cluster-ctl add file"));
        Assert.Equal(0, await one.SignalAsync("TERM"));
        Assert.Contains("the cluster has users", await one.RunAsync("echo y | ipfs-cluster-service make-public", exitCode: 1));

        await two.StartAsync(invited);
        Assert.StartsWith("401 403 ", await two.RunAsync($"{Status} 127.0.0.1:9094/pins; {Status} -X POST 127.0.0.1:5001/api/v0/id"));
        await one.StartAsync(Daemon);
        Assert.StartsWith("403 403 401 ", await one.RunAsync(read));
        Assert.Equal("kept", (await one.RunAsync($"{Ipfs} cat {cid} | cat")).Trim());
        Assert.Equal("kept", (await one.RunAsync($"curl -s -H \"Authorization: Bearer $(cat key)\" 127.0.0.1:9098/ipfs/{cid}")).Trim());
    }

    [MachineTheory]
    [InlineData("stop it")]
    [InlineData("use it")]
    public async Task The_manuals_advice_works_after_another_Kubo_has_made_the_first_start_fail(string advice)
    {
        const string FirstStart = Daemon + " --ipfs-network private";
        await using var network = await MachineFixture.CreateNetworkAsync("one");
        await using MachineFixture other = new(network, "one", PublishedPrograms.Out), one = new(network, "one", PublishedPrograms.Out);
        await other.StartAsync("ipfs daemon --init --offline", "Daemon is ready");
        Assert.Contains("address already in use", await one.RunAsync(FirstStart, exitCode: 1));

        var stopsOther = advice == "stop it";
        if (stopsOther)
            await other.SignalAsync("INT");
        await one.StartAsync(stopsOther ? FirstStart : "ipfs-cluster-service daemon --init");
        var cid = (await one.RunAsync("echo kept >file; ipfs-cluster-ctl add -Q file | cat")).Trim();

        Assert.Equal("kept", (await one.RunAsync($"ipfs-cluster-ctl cat {cid} | cat")).Trim());
        Assert.Equal(!stopsOther, (await other.RunAsync("ipfs pin ls")).Contains(cid));
    }

    [MachineFact]
    [Trait("Category", "Long")]
    public async Task A_Raft_peer_joins_by_a_file_and_doctor_names_a_closed_swarm_port()
    {
        await using var network = await MachineFixture.CreateNetworkAsync("one", "two");
        await using MachineFixture one = new(network, "one", PublishedPrograms.Out), two = new(network, "two", PublishedPrograms.Out);
        await one.RunAsync("nft 'table inet wall { chain in { type filter hook input priority 0; th dport 4001 reject; }; }'");
        await two.RunAsync("nft 'table inet wall { chain in { type filter hook input priority 0; th dport 4001 reject; }; }'");
        await one.StartAsync(Daemon + " --consensus raft --ipfs-network private");
        await two.RunAsync($"echo '{await one.RunAsync("ipfs-cluster-service invite 2>/dev/null")}' >invite.txt");
        await two.StartAsync(Daemon + " --invite-file invite.txt");
        await two.ObserveAsync("ipfs-cluster-ctl peers ls", static list => list.Split("online").Length == 3);
        await two.RunAsync("test ! -e .ipfs-cluster/joining");

        var findings = await two.RunAsync(Doctor, exitCode: 1);
        Assert.Equal(["swarm"], GetTopics(findings));
        Assert.Contains("cannot reach that of one", findings);
        Assert.Contains("open TCP port 4001", findings);

        await Task.WhenAll(one.RunAsync("nft delete table inet wall"), two.RunAsync("nft delete table inet wall"));
        await two.ObserveAsync(Doctor, static text => text.Contains("no problems"));
    }

    [MachineFact]
    [Trait("Category", "Long")]
    public async Task A_private_peer_says_why_it_finds_no_content_and_keeps_its_links_when_it_is_made_public()
    {
        await using var network = await MachineFixture.CreateNetworkAsync("one");
        await using var one = new MachineFixture(network, "one", PublishedPrograms.Out);
        await one.StartAsync($"CLUSTER_IPFSHTTP_PINTIMEOUT=1s {Daemon} --ipfs-network private");
        var link = Link().Match(await one.RunAsync("echo kept >file; ipfs-cluster-ctl add file")).Value;
        await one.RunAsync($"ipfs-cluster-ctl pin add --no-status $(echo missing | {Ipfs} add -Qn)");
        await one.ObserveAsync("sleep 1; ipfs-cluster-ctl status | cat", static text => text.Contains("outside the public IPFS network"));
        Assert.Equal(0, await one.SignalAsync("TERM"));

        await one.RunAsync("echo y | ipfs-cluster-service make-public");
        await one.StartAsync(Daemon);

        Assert.Equal("kept", (await one.RunAsync("curl -s " + link)).Trim());
        Assert.Contains("IPFS network: public", await one.RunAsync("ipfs-cluster-service invite"));
        var isOld = Version.Parse((await one.RunAsync("ipfs version --number | cut -d- -f1")).Trim()) < new Version(0, 43, 2);
        Assert.Equal(isOld, (await one.RunAsync(Doctor + " || true")).Contains("note [version] Kubo"));
    }

    [MachineFact]
    [Trait("Category", "Long")]
    public async Task The_run_script_starts_a_cluster_whose_links_work_after_a_restart()
    {
        await using var network = await MachineFixture.CreateNetworkAsync("one");
        await using var one = new MachineFixture(network, "one", PublishedPrograms.Out);
        var run = $"CLUSTER_OUT='{PublishedPrograms.Out}' RUN_FOLDER=$HOME '{RepositoryPaths.Root}/run' --peers 2 --consensus raft";
        await one.StartAsync(run, "Ctrl-C stops");
        var link = Link().Match(await one.RunAsync("echo kept >file; ipfs-cluster-ctl add file")).Value;
        await one.RunAsync("ipfs-cluster-service --config peers/2/cluster doctor; grep 'Daemon is ready' peers/2/ipfs.log");
        Assert.Equal(0, await one.SignalAsync("INT"));

        await one.StartAsync(run, "Web console: http://127.0.0.1:9094/console");

        Assert.Equal("kept", (await one.RunAsync("curl -s " + link)).Trim());
        Assert.Equal(0, await one.SignalAsync("TERM"));
        Assert.Empty((await one.RunAsync("ss -Hlnt")).Trim());
    }

    [MachineFact]
    [Trait("Category", "Long")]
    public async Task The_run_script_uses_a_running_Kubo_only_when_told_and_starts_again_with_keys()
    {
        await using var network = await MachineFixture.CreateNetworkAsync("one");
        await using MachineFixture other = new(network, "one", PublishedPrograms.Out), one = new(network, "one", PublishedPrograms.Out);
        await other.StartAsync("ipfs daemon --init --offline", "Daemon is ready");
        var run = $"CLUSTER_OUT='{PublishedPrograms.Out}' RUN_FOLDER=$HOME '{RepositoryPaths.Root}/run'";
        Assert.Contains("IPFS_API=127.0.0.1:5001", await one.RunAsync(run + " --ipfs-ports 5001", exitCode: 1));

        await one.StartAsync(run + " --peers 2", "Ctrl-C stops");
        var cid = (await one.RunAsync("echo kept >file; ipfs-cluster-ctl add -Q file | cat")).Trim();
        Assert.DoesNotContain(cid, await other.RunAsync("ipfs pin ls"));
        await one.RunAsync("ipfs-cluster-ctl users add --role admin root; ipfs-cluster-ctl keys create root");
        Assert.Equal(0, await one.SignalAsync("INT"));
        await one.StartAsync(run + " --peers 2", "Ctrl-C stops");
        Assert.Equal(0, await one.SignalAsync("INT"));

        await one.StartAsync("IPFS_API=127.0.0.1:5001 " + run, "Ctrl-C stops");
        await one.RunAsync("ipfs-cluster-ctl add file");
        Assert.Contains(cid, await other.RunAsync("ipfs pin ls"));
        Assert.Equal(0, await one.SignalAsync("INT"));
    }

    [MachineFact]
    [Trait("Category", "Long")]
    public async Task A_file_survives_a_stopped_peer_of_the_run_script_as_the_README_shows()
    {
        await using var network = await MachineFixture.CreateNetworkAsync("one");
        await using var one = new MachineFixture(network, "one", PublishedPrograms.Out);
        var run = $"CLUSTER_OUT='{PublishedPrograms.Out}' RUN_FOLDER=$HOME/.run '{RepositoryPaths.Root}/run' --peers 3";
        await one.StartAsync(run, "Ctrl-C stops");
        var readme = await File.ReadAllLinesAsync(Path.Combine(RepositoryPaths.Root, "README.md"));
        string[] commands = [.. readme.Where(static line => line is ['$', ' ', ..]).Select(static line => line[2..])];
        await one.RunAsync($"ln -s '{PublishedPrograms.Out}' out\n{string.Join('\n', commands[..^1])}");

        await Eventually.HoldsAsync(TimeSpan.FromMinutes(1), () => Task.FromResult(one.Log.Contains("peer1 has ended") ? null : one.Log));

        Assert.Equal("Hello, cluster", (await one.RunAsync(commands[^1])).Trim());
        Assert.Equal(0, await one.SignalAsync("INT"));
        Assert.Empty((await one.RunAsync("ss -Hlnt; find .run -name pid")).Trim());
    }

    private static IEnumerable<string> GetTopics(string findings) => Topic().Matches(findings).Select(static match => match.Value);

    [GeneratedRegex(@"(?<=link: )http\S+")]
    private static partial Regex Link();

    [GeneratedRegex(@"(?<=started the IPFS daemon: pid )\d+")]
    private static partial Regex KuboProcess();

    [GeneratedRegex(@"(?<=problem \[)\w+")]
    private static partial Regex Topic();
}
