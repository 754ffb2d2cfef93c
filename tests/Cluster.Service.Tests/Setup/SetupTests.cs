using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Cluster.CommandLine;
using Cluster.Contracts.V1;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Hosting.Stores;
using Cluster.Model.Configuration;
using Cluster.Service.Commands;
using Cluster.Service.Doctor;
using Cluster.Service.Setup;
using Cluster.Supervision;
using Cluster.Testing.LocalIpfs;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Service.Tests.Setup;

/// <summary>Tests of <c>daemon --init --with-ipfs</c> and <c>doctor</c> that start neither a peer nor an IPFS daemon.</summary>
public sealed class SetupTests : IDisposable
{
    private readonly ConfigurationFolder _folder = new(ServiceProcessFixture.NewFolder());
    private readonly string _elsewhere = ServiceProcessFixture.NewFolder();
    private readonly PortReservation _ports = PortReservation.Take();
    private readonly Dictionary<string, string> _environment = [];
    private readonly Dictionary<string, string> _services = [];

    public SetupTests()
    {
        string[] listeners = ["IPFSHTTP_NODE", "KUBO_GATEWAY", "LISTEN", "RESTAPI_HTTPLISTEN", "IPFSPROXY_LISTEN", "PINSVCAPI_HTTPLISTEN"];
        foreach (var (index, name) in listeners.Index())
            _environment[$"CLUSTER_{name}MULTIADDRESS"] = $"/ip4/127.0.0.1/tcp/{_ports.First + index}";
        _environment["CLUSTER_KUBO_SWARMPORT"] = $"{_ports.First + 9}";
    }

    public void Dispose()
    {
        _ports.Dispose();
        Directory.Delete(_elsewhere, recursive: true);
        Directory.Delete(_folder.Root, recursive: true);
    }

    [Theory]
    [InlineData("--init --with-ipfs", "Kubo (ipfs) was not found: install it from https://")]
    [InlineData("--init --with-ipfs --ipfs-network lan", "public, private or local")]
    [InlineData("--ipfs-network local", "needs --with-ipfs")]
    [InlineData("--invite INVITE", "needs --init")]
    [InlineData("--init --with-ipfs --ipfs-network local --invite INVITE", "the invite says private")]
    [InlineData("--init --with-ipfs --invite INVITEx", "copy it again")]
    [InlineData("--init --with-ipfs --invite-file /dev/zero", "longer than 64 KiB")]
    [InlineData("--init --with-ipfs --invite-file /no/invite", "no such file")]
    public async Task A_start_that_cannot_work_says_why_in_one_line_and_writes_nothing(string flags, string reason)
    {
        var output = await FailAsync(["daemon", .. flags.Replace("INVITE", InviteCodec.Encode(InviteTests.Create(1))).Split(' ')]);

        Assert.Contains(reason, Assert.Single(output.TrimEnd().Split('\n')));
        Assert.Empty(Directory.GetFileSystemEntries(_folder.Root));
    }

    [Fact]
    public async Task An_invite_is_read_from_a_file_in_UTF_16()
    {
        var path = _environment["CLUSTER_INVITE_FILE"] = Path.Combine(_folder.Root, "invite.txt");
        await File.WriteAllTextAsync(path, InviteCodec.Encode(InviteTests.Create(1)) + "\r\n", Encoding.Unicode);

        Assert.Contains("the invite says crdt", await FailAsync("daemon", "--init", "--with-ipfs", "--consensus", "raft"));
    }

    [Fact]
    public void An_invite_gives_its_settings_and_is_joined_until_the_peer_was_ready()
    {
        var invite = InviteTests.Create(1);
        var (_, configuration) = Initialize(Options(invite));
        Assert.Equal(invite.Secret.ToByteArray(), configuration.Cluster.Secret.ToArray());
        Assert.Equal(new(2, 3), configuration.Cluster.Replication);
        Assert.True(configuration is { Cluster.DisableRepinning: false, Crdt: { ClusterName: "cluster 1", TrustAll: false } });
        Assert.Empty(IneffectiveSettings.Describe(configuration));

        Directory.CreateDirectory(Path.Combine(_folder.Root, "tracker"));
        var (restarted, _) = Initialize(Options());
        Assert.Equal(InviteTests.Address, restarted.FindPendingJoin());
        restarted.CompleteJoin();

        Assert.Null(Initialize(Options()).Setup.FindPendingJoin());
    }

    [Theory]
    [InlineData("crdt")]
    [InlineData("raft")]
    public async Task An_invite_is_followed_while_the_pinset_is_empty_and_otherwise_only_noted(string mode)
    {
        var invite = new Invite(InviteTests.Create(1)) { Consensus = mode };
        var outdated = new Invite(InviteTests.Create(2)) { Consensus = mode };
        Initialize(Options(invite) with { Consensus = mode }).Setup.CompleteJoin();
        Directory.CreateDirectory(Path.Combine(_folder.Root, "tracker"));
        var pins = Path.Combine(_elsewhere, "pins.json");
        await File.WriteAllTextAsync(pins, """{"cid":"QmV4STRyo1dygxGhZcr877TQ1M9AZuXhfm6HrXjxW1TYNP"}""");
        await RunAsync(0, "state", "import", "--force", pins);

        var member = Initialize(Options(invite)).Setup;
        var changed = Initialize(Options(outdated)).Setup;
        Assert.Equal((null, null), (member.FindPendingJoin(), changed.FindPendingJoin()));
        Assert.Equal(invite.SwarmKey.ToByteArray(), member.Kubo.SwarmKey);
        Assert.Equal(new KuboSetupOptions(Init: true), changed.Kubo);

        await RunAsync(0, "state", "cleanup", "--force");
        Assert.Contains("remove CLUSTER_INVITE", Assert.Throws<StartupException>(() => Initialize(Options(outdated))).Message);
        Assert.Equal(InviteTests.Address, Initialize(Options(invite)).Setup.FindPendingJoin());

        // Nobody has answered, so the operator falls back on the export.
        await RunAsync(0, "state", "import", "--force", pins);
        Assert.Null(Initialize(Options(invite)).Setup.FindPendingJoin());
    }

    [Theory]
    [InlineData("false", true, null)]
    [InlineData("true", false, ServedContent.Sites)]
    public void A_peer_that_is_invited_to_private_content_serves_it_to_no_stranger(string follower, bool needsKey, ServedContent? serve)
    {
        var invite = new Invite(InviteTests.Create(1)) { Protections = new() { ContentNeedsKey = true } };
        _environment[ContentApiSection.ListenVariable] = "/ip4/127.0.0.1/tcp/0";
        _environment["CLUSTER_FOLLOWERMODE"] = follower;

        var (_, configuration) = Initialize(Options(invite));
        Assert.Equal((needsKey, serve), (configuration.ContentNeedsKey, configuration.ContentApi.Serve));

        File.WriteAllText(_folder.Configuration, (configuration with { ContentApi = new() }).ToJson());
        Assert.Contains("api.content.access", Assert.Throws<StartupException>(() => Initialize(Options(invite))).Message);
    }

    [Fact]
    public void Neither_a_second_start_nor_the_invite_of_another_cluster_changes_a_file()
    {
        Initialize(Options());
        string[] Read() => [.. Directory.GetFiles(_folder.Root).Order().Select(File.ReadAllText)];
        var before = Read();

        Initialize(Options());
        Assert.Contains("another secret", Assert.Throws<StartupException>(() => Initialize(Options(InviteTests.Create(1)))).Message);

        Assert.Equal(before, Read());
    }

    [Fact]
    public void A_missing_identity_is_created_only_for_a_peer_without_data()
    {
        Initialize(Options());
        File.Delete(_folder.Identity);
        Initialize(Options());
        Assert.True(File.Exists(_folder.Identity));

        File.Delete(_folder.Identity);
        Directory.CreateDirectory(Path.Combine(_folder.Root, "tracker"));
        Initialize(Options());
        Assert.False(File.Exists(_folder.Identity));
    }

    [KuboTheory]
    [InlineData("public", "private")]
    [InlineData("private", "public")]
    [InlineData("local", "public")]
    public async Task A_repository_is_made_for_its_network_and_keeps_it(string network, string other)
    {
        var repository = await PrepareAsync(Options() with { Network = network });

        Assert.Equal(network, repository.ReadNetwork());
        Assert.False(repository.ReadConfiguration().HasUnsyncedBlocks);
        var kubo = JsonNode.Parse(repository.ReadConfiguration().ToString())!;
        Assert.Equal(network == "public", kubo["Bootstrap"]!.AsArray().Count > 0);
        Assert.Equal(network == "public", kubo["Swarm"]!["AddrFilters"] is JsonArray { Count: > 0 });
        Assert.Equal(("true", "true"), (kubo["Gateway"]!["NoFetch"]!.ToString(), kubo["Datastore"]!["HashOnRead"]!.ToString()));
        Assert.Equal(4 << 20, (long)kubo["Import"]!["BatchMaxSize"]!);
        Assert.DoesNotContain("CLUSTER_RESTAPI_CONSOLE_GATEWAYS", _services.Keys);
        Assert.Contains($"is {network}, not {other}", await RejectAsync(Options() with { Network = other }));
    }

    [KuboFact]
    public async Task A_new_repository_is_private_until_its_operator_makes_it_public()
    {
        var repository = await PrepareAsync(Options());
        var id = repository.ReadConfiguration().PeerId;
        Assert.Equal("private", repository.ReadNetwork());
        Assert.Contains("make-public", await RejectAsync(Options() with { Network = "public" }));
        Assert.Contains("cannot be undone", await FailAsync("make-public"));

        await File.WriteAllTextAsync(Path.Combine(_folder.Root, "peerstore"), InviteTests.Address + "\n");
        Assert.Contains("has other members", await FailAsync("make-public"));
        Assert.Equal("private", repository.ReadNetwork());
        await RunAsync(0, "make-public", "--force");

        Assert.Equal("public", (await PrepareAsync(Options())).ReadNetwork());
        var kubo = JsonNode.Parse(repository.ReadConfiguration().ToString())!;
        Assert.Equal(id, repository.ReadConfiguration().PeerId);
        Assert.True(KuboRpc.KuboTraits.HasPublicBootstrap(kubo["Bootstrap"]!.ToJsonString()));
        Assert.NotEmpty(kubo["Swarm"]!["AddrFilters"]!.AsArray());
        Assert.Contains($"/udp/{_ports.First + 9}/quic-v1", kubo["Addresses"]!["Swarm"]!.ToJsonString());
    }

    [KuboTheory]
    [InlineData(ServiceOptions.BootstrapVariable)]
    [InlineData("CLUSTER_PEERADDRESSES")]
    public async Task A_peer_that_joins_without_an_invite_must_name_its_network(string variable)
    {
        (variable == ServiceOptions.BootstrapVariable ? _services : _environment)[variable] = InviteTests.Address;

        Assert.Contains("Add --ipfs-network public", await RejectAsync(Options()));
        Assert.Equal("public", (await PrepareAsync(Options() with { Network = "public" })).ReadNetwork());
    }

    [KuboFact]
    public async Task The_repository_of_a_volunteer_is_public()
    {
        _environment["CLUSTER_KUBO_BINARY"] = KuboCommand.Executable;
        var configuration = Initialize(Options()).Configuration;

        await new KuboSetup(configuration, new(Init: true) { IsVolunteer = true }, _environment, static _ => { }).PrepareAsync([], default);

        Assert.Equal("public", new KuboRepository(configuration).ReadNetwork());
    }

    [KuboFact]
    public async Task Kubo_listens_on_sockets_and_the_ports_of_its_gateway_are_remembered()
    {
        _environment.Remove("CLUSTER_KUBO_GATEWAYMULTIADDRESS");
        _environment["CLUSTER_KUBO_BINARY"] = KuboCommand.Executable;
        var configuration = Initialize(Options() with { WithIpfs = true }).Configuration;
        var repository = new KuboRepository(configuration);
        await repository.CreateAsync(KuboCommand.Executable, "local", [], default);
        var path = Path.Combine(repository.Root, "config");
        await File.WriteAllTextAsync(path, (await File.ReadAllTextAsync(path)).Replace("/tcp/8080", $"/tcp/{_ports.First + 1}"));
        var setup = new KuboSetup(configuration, Options().Kubo, _environment, static _ => { });

        await setup.PrepareAsync([], default);
        var written = File.GetLastWriteTimeUtc(path);
        var start = await setup.PrepareAsync(_services, default);

        Assert.Equal([_ports.First, _ports.First + 1], start.Ports.Select(static port => port.EndPoint.Port));
        Assert.Equal("/unix" + start.Ports[0].SocketPath, _services["CLUSTER_IPFSHTTP_NODEMULTIADDRESS"]);
        Assert.Equal("/unix" + start.Ports[1].SocketPath, Assert.Single(repository.ReadConfiguration().GetAddresses("Gateway")).ToString());
        Assert.Equal(written, File.GetLastWriteTimeUtc(path));
    }

    [Fact]
    public async Task An_invited_peer_awaits_its_cluster_until_its_operator_opens_it()
    {
        var record = new StoreRecordFile(_folder.Root);
        Initialize(Options(InviteTests.Create(1)));
        Assert.True(record.Read().AwaitsCluster);

        await RunAsync(0, "open-apis");

        Assert.False(record.Read().AwaitsCluster);
    }

    [KuboTheory]
    [InlineData("private", false)]
    [InlineData("private", true)]
    [InlineData("local", false)]
    public async Task An_upgrade_of_Kubo_adds_no_public_nodes_to_a_repository(string network, bool whileRunning)
    {
        var repository = await PrepareAsync(Options() with { Network = network });
        var setup = new KuboSetup(Initialize(Options()).Configuration, Options().Kubo, _environment, static _ => { });
        var running = await setup.PrepareAsync([], default);

        // As Kubo 0.36 wrote it.
        var old = JsonNode.Parse(repository.ReadConfiguration().ToString())!.AsObject();
        old.Remove("AutoConf");
        old.Remove("Provide");
        old["Ipns"]!.AsObject().Remove("DelegatedPublishers");
        old["Routing"]!.AsObject().Remove("DelegatedRouters");
        await File.WriteAllTextAsync(Path.Combine(repository.Root, "config"), old.ToString());
        await File.WriteAllTextAsync(Path.Combine(repository.Root, "version"), "16\n");

        await (whileRunning ? running.BeforeRestart(default) : PrepareAsync(Options()));

        Assert.NotEqual("16", (await File.ReadAllTextAsync(Path.Combine(repository.Root, "version"))).Trim());
        var upgraded = repository.ReadConfiguration().ToString();
        Assert.DoesNotContain("\"auto\"", upgraded);
        Assert.False((bool)JsonNode.Parse(upgraded)!["AutoConf"]!["Enabled"]!);
    }

    [Theory]
    [InlineData(true, null, 24)]
    [InlineData(true, "2h", 2)]
    [InlineData(false, null, 0)]
    public void A_new_peer_collects_garbage_only_in_its_own_Kubo(bool withIpfs, string? variable, int hours)
    {
        _environment["CLUSTER_KUBO_BINARY"] = Environment.ProcessPath!;
        if (variable is not null)
            _environment["CLUSTER_REPLICAS_GCINTERVAL"] = _environment["CLUSTER_REPLICAS_UNPINGRACE"] = variable;

        var replicas = Initialize(Options() with { WithIpfs = withIpfs }).Configuration.Replicas;

        Assert.Equal((hours, hours), (replicas.GcInterval.ToTimeSpan().TotalHours, replicas.UnpinGrace.ToTimeSpan().TotalHours));
    }

    [Theory]
    [InlineData("kubo/0.38.2/9fd105a", true)]
    [InlineData("kubo/0.36.0-rc1/", true)]
    [InlineData("go-ipfs/0.12.0/06191df", true)]
    [InlineData("kubo/0.39.0", false)]
    [InlineData("kubo/0.100.0-dev/abc/docker", false)]
    [InlineData("js-ipfs/0.18.1", false)]
    [InlineData("", false)]
    public void Doctor_names_a_Kubo_that_is_too_old(string agent, bool isTooOld) =>
        Assert.Equal(isTooOld ? "version" : null, VersionDiagnosis.Check(agent, isPublic: false).SingleOrDefault()?.Topic);

    [KuboFact]
    public async Task A_lost_repository_is_made_again_only_when_declared_and_stays_private()
    {
        var invite = InviteTests.Create(1);
        var repository = await PrepareAsync(Options(invite));
        Assert.Equal(invite.SwarmKey.ToByteArray(), repository.ReadSwarmKey());
        Directory.Delete(repository.Root, recursive: true);

        Assert.Contains($"stores replace {repository.Root}", await RejectAsync(Options(invite)));
        await RunAsync(0, "stores", "replace", repository.Root);
        Assert.Contains("add --init", await RejectAsync(Options() with { Init = false }));
        Assert.Contains("start with an invite", await RejectAsync(Options()));
        File.Delete(Path.Combine(_folder.Root, "peerstore"));
        Assert.Equal("private", (await PrepareAsync(Options())).ReadNetwork());
        Assert.Contains("is not the key of the invite", await RejectAsync(Options(invite)));
    }

    [Theory]
    [InlineData("", 0)]
    [InlineData("24h", 24)]
    public void A_new_peer_collects_in_an_existing_repository_only_if_asked(string variable, int hours)
    {
        _environment["CLUSTER_KUBO_BINARY"] = Environment.ProcessPath!;
        if (variable.Length > 0)
            _environment[EarlierCollections.Variable] = variable;
        File.WriteAllText(Path.Combine(Directory.CreateDirectory(Path.Combine(_folder.Root, "ipfs")).FullName, "config"), "{}");

        var configuration = Initialize(Options() with { WithIpfs = true }).Configuration;

        Assert.Equal(hours, configuration.Replicas.GcInterval.ToTimeSpan().TotalHours);
    }

    [KuboFact]
    public async Task A_replaced_repository_stays_private_although_the_settings_name_no_network()
    {
        Assert.Empty(Initialize(Options()).Configuration.Kubo.Network);
        var repository = await PrepareAsync(Options() with { Network = "private" });
        Directory.Delete(repository.Root, recursive: true);
        await RunAsync(0, "stores", "replace", repository.Root);

        Assert.Equal("private", (await PrepareAsync(Options())).ReadNetwork());
    }

    [KuboFact]
    public async Task An_upgrade_holds_up_the_default_collection_in_any_repository_but_the_own_one()
    {
        _environment["CLUSTER_KUBO_FOLDER"] = _elsewhere;
        var file = new StoreRecordFile(_folder.Root);
        var options = Options() with { Network = "local" };
        var config = Path.Combine((await PrepareAsync(options)).Root, "config");
        file.Update(static record => record with { CollectsByDefault = true });
        Assert.Equal((false, true), (IsWithheld(), IsWithheld(withIpfs: false)));

        // The directory of an earlier release has databases, but no record.
        Directory.CreateDirectory(Path.Combine(_folder.Root, "tracker"));
        File.Delete(file.Location);
        await PrepareAsync(options);
        Assert.False(IsWithheld());

        File.Delete(file.Location);
        await File.WriteAllTextAsync(config, (await File.ReadAllTextAsync(config)).Replace("\"sync\": true", "\"sync\": false"));
        await PrepareAsync(options);
        Assert.True(IsWithheld());
        _environment[EarlierCollections.Variable] = "24h";
        Assert.False(IsWithheld());

        bool IsWithheld(bool withIpfs = true) => EarlierCollections.WereWithheld(
            file.Read(),
            EarlierCollections.HasDefault(Initialize(options).Configuration, _environment.GetValueOrDefault(EarlierCollections.Variable)),
            withIpfs);
    }

    [Fact]
    public void The_limit_of_a_new_repository_includes_the_blocks_that_its_disk_has_already()
    {
        var json = new JsonObject();
        new KuboConfiguration(json).Initialize("local", freeBytes: 50_000_000, storedBytes: 300_000_000);
        Assert.Equal("340MB", (string)json["Datastore"]!["StorageMax"]!);
    }

    [Fact]
    public void The_own_Kubo_hashes_its_blocks_even_without_a_content_gateway()
    {
        var json = new JsonObject();
        var configuration = Initialize(Options()).Configuration;
        new KuboConfiguration(json).Apply(configuration);
        Assert.Equal((false, true), (configuration.RunsContentApi, (bool)json["Datastore"]!["HashOnRead"]!));
    }

    [KuboFact]
    public async Task A_private_peer_that_joins_without_an_invite_needs_a_copy_of_the_swarm_key()
    {
        var options = Options() with { Network = "private" };
        _services[ServiceOptions.BootstrapVariable] = InviteTests.Address;
        Assert.Contains("copy a member's swarm.key", await RejectAsync(options));

        var folder = Directory.CreateDirectory(Path.Combine(_folder.Root, "ipfs")).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "swarm.key"), $"/key/swarm/psk/1.0.0/\n/base16/\n{new string('0', 64)}\n");

        Assert.Equal(new byte[32], (await PrepareAsync(options)).ReadSwarmKey());
    }

    [Theory]
    [InlineData("daemon")]
    [InlineData("init")]
    public async Task Help_indents_all_lines_of_a_description_alike(string command)
    {
        var output = new StringWriter();
        var streams = new StandardStreams(output, output, TextReader.Null, _environment);
        await CommandLineRunner.RunAsync(ServiceProgram.Create(), [command, "--help"], streams, default);

        Assert.Matches(@"DESCRIPTION:\n   \w.*\n(   .+\n|\n)+OPTIONS:", output.ToString());
    }

    [KuboFact]
    public async Task A_port_in_use_stops_the_start_and_is_named_by_doctor()
    {
        using TcpListener api = new(IPAddress.Loopback, _ports.First), rest = new(IPAddress.Loopback, _ports.First + 3);
        api.Start();
        rest.Start();

        Assert.Contains($"{_ports.First}: address already in use", await RejectAsync(Options() with { Network = "local" }));

        Assert.DoesNotContain("omit --with-ipfs", await RejectAsync(Options()));

        var findings = await FailAsync("doctor");
        Assert.Contains("change ipfs_connector.ipfshttp.node_multiaddress", findings);
        Assert.Contains("change the address of api.restapi", findings);
        Assert.EndsWith("3 problems\n", findings);
    }

    [Fact]
    public async Task A_Kubo_that_ends_before_it_listens_stops_the_start()
    {
        var program = Path.Combine(_elsewhere, "ipfs");
        await File.WriteAllTextAsync(program, "#!/bin/sh\nprintf 'a warning\\nError: no version\\nsome advice\\n' >&2; exit 1\n");
        File.SetUnixFileMode(program, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var start = new IpfsStartInfo(program, _services, new IPEndPoint(IPAddress.Loopback, _ports.First));
        var supervisor = new IpfsSupervisor(start, TimeProvider.System, NullLogger.Instance);

        var error = await Assert.ThrowsAsync<StartupException>(() => supervisor.RunAsync(() => Task.FromResult(0), default));

        Assert.EndsWith("exited with code 1: Error: no version", error.Message);
    }

    [KuboTheory]
    [InlineData("lost+found")]
    [InlineData("@eaDir")]
    [InlineData("..data")]
    public async Task A_first_disk_and_its_replacement_may_have_entries_of_the_system(string entry)
    {
        var blocks = Path.Combine(_folder.Root, "ipfs", "blocks");
        Directory.CreateDirectory(Path.Combine(blocks, entry));
        await PrepareAsync(Options() with { Network = "local" });
        Directory.Delete(blocks, recursive: true);
        Directory.CreateDirectory(Path.Combine(blocks, entry));
        Assert.Contains("is missing from", await RejectAsync(Options()));

        await RunAsync(0, "stores", "replace", blocks);
        await PrepareAsync(Options());

        Assert.True(File.Exists(Path.Combine(blocks, "diskUsage.cache")));
    }

    [KuboFact]
    public async Task A_repository_whose_creation_a_power_cut_has_emptied_is_created_again()
    {
        var root = Directory.CreateDirectory(Path.Combine(_folder.Root, "ipfs", "blocks")).Parent!.FullName;
        foreach (var name in (string[])["unfinished", "config", "version", "datastore_spec", "blocks/SHARDING"])
            await File.WriteAllTextAsync(Path.Combine(root, name), "");

        Assert.True((await PrepareAsync(Options() with { Network = "local" })).Exists);
    }

    [KuboTheory]
    [InlineData(500, null, "next-to-last/2")]
    [InlineData(983, null, "next-to-last/3")]
    [InlineData(983, "next-to-last/2", "next-to-last/2")]
    [InlineData(500, "next-to-last/3", "next-to-last/3")]
    public async Task A_new_store_is_sharded_by_the_size_of_its_disk_and_a_surviving_one_keeps_its_rule(
        long gigabytes, string? surviving, string expected)
    {
        var repository = new KuboRepository(Initialize(Options()).Configuration) { MeasureDisk = _ => gigabytes * 1_000_000_000 };
        var blocks = Directory.CreateDirectory(Path.Combine(repository.Root, "blocks", "lost+found")).Parent!.FullName;
        if (surviving is not null)
            await File.WriteAllTextAsync(Path.Combine(blocks, "SHARDING"), $"/repo/flatfs/shard/v1/{surviving}\n");

        await repository.CreateAsync(KuboCommand.Executable, "local", [], default);

        await AssertShardingAsync(repository, expected);
        Assert.Equal("local", repository.ReadNetwork());
        Assert.False(Directory.Exists(Path.Combine(repository.Root, "draft")));
    }

    [KuboFact]
    public async Task A_large_disk_that_replaces_the_blocks_gets_more_directories_and_the_old_one_can_return()
    {
        var configuration = Initialize(Options()).Configuration;
        var repository = new KuboRepository(configuration) { MeasureDisk = static _ => 1_000_000_000 };
        await repository.CreateAsync(KuboCommand.Executable, "local", [], default);
        var blocks = Path.Combine(repository.Root, "blocks");
        Directory.Move(blocks, blocks + ".old");

        await new KuboRepository(configuration) { MeasureDisk = static _ => 4_000_000_000_000 }
            .CreateDatastoresAsync(KuboCommand.Executable, default);
        await AssertShardingAsync(repository, "next-to-last/3");

        Directory.Delete(blocks, recursive: true);
        Directory.Move(blocks + ".old", blocks);
        repository.FollowSharding();
        await AssertShardingAsync(repository, "next-to-last/2");
    }

    [Fact]
    public void StorageMax_is_four_fifths_of_the_free_disk()
    {
        var json = new JsonObject();
        new KuboConfiguration(json).Initialize("public", 500_000_000_000);
        Assert.Equal("400000MB", json["Datastore"]!["StorageMax"]!.ToString());
    }

    [Theory]
    [InlineData(1, 80, 99, null)]
    [InlineData(1, 80, null, null)]
    [InlineData(1, 10, 12, null)]
    [InlineData(1, 10, 99, "Kubo's default")]
    [InlineData(1, 10, null, "Kubo's default")]
    [InlineData(72, 80, 28, "uses 72GB")]
    [InlineData(1, 200, 99, "holds only 100GB")]
    public void Doctor_judges_StorageMax_by_its_use_and_the_disk(int used, int max, int? free, string? expected)
    {
        const long Giga = 1_000_000_000;
        var finding = StorageDiagnosis.Check((ulong)(used * Giga), (ulong)(max * Giga), free * Giga);
        Assert.Contains(expected ?? "none", finding?.Description ?? "none");
    }

    [Theory]
    [InlineData(1, "null", "keeps up to 100 MiB in memory for each upload, so only 2 run at a time")]
    [InlineData(1, """{"BatchMaxSize": 4194304}""", "none")]
    [InlineData(16, "null", "none")]
    public void Doctor_notes_large_import_batches_on_a_small_machine(long gibibytes, string settings, string expected) =>
        Assert.Contains(expected, MemoryDiagnosis.Check(new(gibibytes << 30), settings, null)?.Description ?? "none");

    [Theory]
    [InlineData("RESTAPI_HTTP", "RESTAPI")]
    [InlineData("PINSVCAPI_HTTP", "PINSVCAPI")]
    [InlineData("IPFSPROXY_", "IPFSPROXY")]
    public void Doctor_names_an_open_API_until_it_has_passwords_or_keys(string listener, string api)
    {
        _environment[$"CLUSTER_{listener}LISTENMULTIADDRESS"] = "/ip4/0.0.0.0/tcp/9000";
        Assert.Equal("access", Assert.Single(Findings.FromConfiguration(Initialize(Options()).Configuration, false)).Topic);
        Assert.Empty(Findings.FromConfiguration(Initialize(Options()).Configuration, true));

        _environment[$"CLUSTER_{api}_BASICAUTHCREDENTIALS"] = "user:password";
        Assert.Empty(Findings.FromConfiguration(Initialize(Options()).Configuration, false));
    }

    [Fact]
    public async Task Doctor_says_how_to_find_a_peer_if_its_directory_has_none() =>
        Assert.Contains("--config /var/lib/ipfs-cluster", await FailAsync("doctor"));

    [Fact]
    public void Doctor_names_a_gateway_that_lacks_keys()
    {
        _environment[ContentApiSection.ListenVariable] = "/ip4/0.0.0.0/tcp/9000";
        _environment["CLUSTER_CONTENT_ACCESS"] = "keys";
        var closed = Initialize(Options()).Configuration;
        Assert.Contains(Findings.FromConfiguration(closed, false), finding => finding.Description.Contains("has no keys"));
    }

    [Fact]
    public void Doctor_names_an_empty_secret()
    {
        var (_, made) = Initialize(Options());
        var findings = Findings.FromConfiguration(made with { Cluster = made.Cluster with { Secret = default } }, false);
        Assert.Equal("secret", Assert.Single(findings).Topic);
    }

    private static SetupOptions Options(Invite? invite = null) => new(true, false, invite?.IpfsNetwork ?? "", "", invite);

    private static async Task AssertShardingAsync(KuboRepository repository, string rule)
    {
        var expected = $"/repo/flatfs/shard/v1/{rule}";
        Assert.Equal(expected, repository.ReadConfiguration().Datastores.BlocksSharding);
        Assert.Equal(expected, (await File.ReadAllTextAsync(Path.Combine(repository.Root, "blocks", "SHARDING"))).Trim());

        // Kubo opens a repository only if all its files name the same rule.
        await repository.CreateDatastoresAsync(KuboCommand.Executable, default);
    }

    private (PeerSetup Setup, ClusterConfiguration Configuration) Initialize(SetupOptions options)
    {
        var setup = new PeerSetup(_folder, options, _environment, static _ => { });
        setup.CreateConfiguration();
        var configuration = ConfigurationLoader.Load(
            File.ReadAllText(_folder.Configuration), new ConfigurationContext { Folder = _folder.Root, Environment = _environment });
        setup.Complete(configuration);
        return (setup, configuration);
    }

    private async Task<KuboRepository> PrepareAsync(SetupOptions options)
    {
        _environment["CLUSTER_KUBO_BINARY"] = KuboCommand.Executable;
        var (setup, configuration) = Initialize(options with { WithIpfs = true });
        await new KuboSetup(configuration, setup.Kubo, _environment, static _ => { }).PrepareAsync(_services, default);
        return new KuboRepository(configuration);
    }

    private async Task<string> RejectAsync(SetupOptions options) =>
        (await Assert.ThrowsAsync<StartupException>(() => PrepareAsync(options))).Message;

    private Task<string> FailAsync(params string[] arguments) => RunAsync(1, arguments);

    private async Task<string> RunAsync(int exitCode, params string[] arguments)
    {
        var output = new StringWriter();
        var streams = new StandardStreams(output, output, TextReader.Null, _environment);
        string[] line = ["--config", _folder.Root, "--loglevel", "error", .. arguments];
        Assert.Equal(exitCode, await CommandLineRunner.RunAsync(ServiceProgram.Create(), line, streams, default));
        return output.ToString();
    }
}
