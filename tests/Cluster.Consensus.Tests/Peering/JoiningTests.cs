using Cluster.Consensus.Peering;
using Cluster.Hosting;
using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Tests.Peering;

/// <summary>Tests of discovery, joining and reconnecting.</summary>
public sealed class JoiningTests : IDisposable
{
    private readonly CancellationToken _limit = new CancellationTokenSource(TimeSpan.FromSeconds(120)).Token;
    private readonly string _folder = Directory.CreateTempSubdirectory("peering-test-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_peer_that_was_restarted_is_connected_to_again()
    {
        await using var stays = await PeeringTestPeer.StartAsync();
        var settings = PeeringTestPeer.SettingsFor(PeeringTestPeer.SectionAt("127.0.0.2"));
        var first = await PeeringTestPeer.StartAsync(settings);
        await stays.DialAsync(first, _limit);
        await stays.Network.Host.ConnectionsTo(first.Id)[0].Identified.WaitAsync(_limit);
        var port = first.Network.Host.ListenAddresses[0];
        await first.DisposeAsync();

        await using var again = await PeeringTestPeer.StartAsync(settings with { Cluster = settings.Cluster with { ListenAddresses = [port] } });

        await stays.ConnectedToAsync(again.Id, _limit);
        await stays.Log.LineWithAsync($"reconnected to {again.Id}", _limit);
    }

    [Fact]
    public async Task A_configured_peer_is_tried_until_it_is_there()
    {
        var late = PeeringTestPeer.SettingsFor(PeeringTestPeer.SectionAt("127.0.0.3"));
        Multiaddr port;
        await using (var probe = await PeeringTestPeer.StartAsync(late))
            port = probe.Network.Host.ListenAddresses[0];
        await using var early = await PeeringTestPeer.StartAsync(
            PeeringTestPeer.SettingsFor(PeeringTestPeer.Section() with { PeerAddresses = [port.WithPeer(late.Key.PeerId)] }));
        Assert.Contains("failed to dial", await early.Log.LineWithAsync($"cannot reach {late.Key.PeerId}", _limit), StringComparison.Ordinal);

        await using var there = await PeeringTestPeer.StartAsync(late with { Cluster = late.Cluster with { ListenAddresses = [port] } });

        await early.ConnectedToAsync(there.Id, _limit);
        await early.Log.LineWithAsync($"reconnected to priority peer {there.Id}", _limit);
        using var metrics = early.Peering.Metrics.Read();
        Assert.Equal(("ping", there.Id), Assert.Single((await metrics.Batches.ReadAsync(_limit)).Select(m => (m.Name, m.Peer))));
    }

    [Fact]
    public async Task Bootstrap_joins_trusts_and_finds_the_other_members()
    {
        await using var member = await PeeringTestPeer.StartAsync();
        await using var host = await PeeringTestPeer.StartAsync(prepare: p => p.TakesIn(member.Address));
        await using var newcomer = await PeeringTestPeer.StartAsync(
            PeeringTestPeer.SettingsFor() with { Bootstrap = [host.Address] }, p => p.Replica.TrustAll = false);

        await newcomer.ConnectedToAsync(member.Id, _limit);

        await newcomer.Log.LineWithAsync($"Bootstrapping to {host.Address}", _limit);
        await newcomer.Log.LineWithAsync($"{newcomer.Id}: joined {host.Id}'s cluster", _limit);
        Assert.True(newcomer.Replica.IsTrusted(host.Id));
        Assert.False(newcomer.Replica.IsTrusted(member.Id));
        Assert.Equal([host.Id], newcomer.Replica.Added);
    }

    [Fact]
    public async Task A_peer_that_DNS_names_is_joined_but_not_trusted()
    {
        await using var host = await PeeringTestPeer.StartAsync(prepare: p => p.TakesIn());
        var name = Multiaddr.Parse("/dnsaddr/cluster.test");
        await using var newcomer = await PeeringTestPeer.StartAsync(
            PeeringTestPeer.SettingsFor() with { Bootstrap = [name], Dns = new DnsaddrResolver(host.Address) }, p => p.Replica.TrustAll = false);
        await newcomer.Log.LineWithAsync("joined", _limit);
        await newcomer.Log.LineWithAsync($"{name} does not end with /p2p/<peer>, so {host.Id}", _limit);
        Assert.False(newcomer.Replica.IsTrusted(host.Id));
    }

    [Fact]
    public async Task Bootstrap_without_trust_joins_and_adds_no_trusted_peer()
    {
        await using var host = await PeeringTestPeer.StartAsync(prepare: p => p.TakesIn());
        await using var newcomer = await PeeringTestPeer.StartAsync(
            PeeringTestPeer.SettingsFor() with { Bootstrap = [host.Address], TrustBootstrap = false }, p => p.Replica.TrustAll = false);
        await newcomer.Log.LineWithAsync("joined", _limit);
        Assert.False(newcomer.Replica.IsTrusted(host.Id));
    }

    [Fact]
    public async Task A_failed_bootstrap_is_logged_and_the_next_peer_is_tried()
    {
        await using var host = await PeeringTestPeer.StartAsync(prepare: p => p.TakesIn());
        await using var mute = await PeeringTestPeer.StartAsync();
        var dead = Multiaddr.Parse("/ip4/127.0.0.1/tcp/1").WithPeer(PrivateKey.GenerateEd25519().PeerId);
        await using var newcomer = await PeeringTestPeer.StartAsync(PeeringTestPeer.SettingsFor() with { Bootstrap = [dead, mute.Address, host.Address] });

        await newcomer.Log.LineWithAsync($"bootstrap to {dead} failed: failed to dial", _limit);
        await newcomer.Log.LineWithAsync($"bootstrap to {mute.Address} failed", _limit);
        await newcomer.Log.LineWithAsync($"joined {host.Id}'s cluster", _limit);
    }

    [Fact]
    public async Task An_unexpected_bootstrap_error_does_not_stop_the_next_attempt()
    {
        await using var first = await PeeringTestPeer.StartAsync(prepare: p => p.TakesIn());
        await using var second = await PeeringTestPeer.StartAsync(prepare: p => p.TakesIn());
        await using var newcomer = await PeeringTestPeer.StartAsync(
            PeeringTestPeer.SettingsFor() with { Bootstrap = [first.Address, second.Address] },
            p => p.Replica.BeforeAdd = peer => peer == first.Id ? throw new InvalidOperationException("no room") : Task.CompletedTask);

        await newcomer.Log.LineWithAsync($"bootstrap to {first.Address} failed: no room", _limit);
        await newcomer.Log.LineWithAsync($"joined {second.Id}'s cluster", _limit);
    }

    [Fact]
    public async Task A_tracker_lost_after_a_join_is_logged_and_shutdown_succeeds()
    {
        await using var host = await PeeringTestPeer.StartAsync(prepare: p => p.TakesIn());
        var newcomer = await PeeringTestPeer.StartAsync(
            PeeringTestPeer.SettingsFor() with { Bootstrap = [host.Address] }, tracker: new FakePinTracker { Failure = new OperationCanceledException("the tracker went away") });
        await newcomer.Log.LineWithAsync("post-join task failed: the tracker went away", _limit);
        await newcomer.DisposeAsync();
    }

    [Fact]
    public async Task One_look_at_the_others_that_fails_is_not_the_last()
    {
        await using var there = await PeeringTestPeer.StartAsync();
        var (settings, log) = (PeeringTestPeer.SettingsFor(), new CapturingLoggerFactory());
        await using var network = new ClusterNetwork(settings, TimeProvider.System, log);
        await network.StartAsync(_limit);
        network.Host.Peerstore.AddAddress(there.Address, AddressTtl.Permanent);
        var looks = 0;
        await using var keeper = new PeerReconnector(
            network, new PeerstoreManager(network.Host, settings, log.CreateLogger("pstoremgr")), settings,
            () => ++looks == 1 ? throw new InvalidOperationException("no members yet") : [], log);

        keeper.Start();

        await there.ConnectedToAsync(network.Host.Id, _limit);
    }

    [Fact]
    public async Task A_member_without_a_known_address_is_found_through_others()
    {
        await using var between = await PeeringTestPeer.StartAsync();
        await using var a = await PeeringTestPeer.StartAsync();
        await using var b = await PeeringTestPeer.StartAsync(PeeringTestPeer.SettingsFor(PeeringTestPeer.Section() with { PeerWatchInterval = GoDuration.FromMilliseconds(100) }));
        await a.DialAsync(between, _limit);
        await b.DialAsync(between, _limit);

        b.Latest.Reset([MetricTests.Metric(a, "ping")]);

        await b.ConnectedToAsync(a.Id, _limit);
    }

    [Fact]
    public async Task A_wrong_secret_is_named_on_both_sides()
    {
        await using var right = await PeeringTestPeer.StartAsync();
        await using var wrong = await PeeringTestPeer.StartAsync(PeeringTestPeer.SettingsFor(PeeringTestPeer.Section([.. PeeringTestPeer.Secret.Reverse()]) with { PeerAddresses = [right.Address] }));

        Assert.Contains("another cluster secret", await wrong.Log.LineWithAsync($"cannot connect to {right.Id}", _limit), StringComparison.Ordinal);
        await right.Log.LineWithAsync("does not share this cluster's secret", _limit);
        Assert.Empty(right.Network.Host.ConnectedPeers);
    }

    [Fact]
    public async Task Two_machines_with_one_identity_are_named_by_the_third_and_learn_of_each_other()
    {
        var key = PrivateKey.GenerateEd25519();
        await using var third = await PeeringTestPeer.StartAsync();
        await using var one = await PeeringTestPeer.StartAsync(PeeringTestPeer.SettingsFor(PeeringTestPeer.SectionAt("127.0.0.4"), key));
        await using var copy = await PeeringTestPeer.StartAsync(PeeringTestPeer.SettingsFor(PeeringTestPeer.SectionAt("127.0.0.5"), key));
        await one.DialAsync(third, _limit);
        await copy.DialAsync(third, _limit);
        await third.Log.LineWithAsync($"two machines use the identity of {key.PeerId}", _limit);
        await one.Log.LineWithAsync("another machine uses the identity of this peer, at /ip4/127.0.0.5/", _limit);
        await copy.Log.LineWithAsync("another machine uses the identity of this peer, at /ip4/127.0.0.4/", _limit);
    }

    [Fact]
    public async Task A_peer_behind_another_identity_is_named()
    {
        await using var there = await PeeringTestPeer.StartAsync();
        var expected = PrivateKey.GenerateEd25519().PeerId;
        await using var seeker = await PeeringTestPeer.StartAsync(
            PeeringTestPeer.SettingsFor(PeeringTestPeer.Section() with { PeerAddresses = [there.Network.Host.ListenAddresses[0].WithPeer(expected)] }));
        Assert.Contains("Another peer answers at this address", await seeker.Log.LineWithAsync($"cannot connect to {expected}", _limit), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Known_peers_are_saved_and_dialled_after_a_restart()
    {
        var path = Path.Combine(_folder, "peerstore");
        await using var other = await PeeringTestPeer.StartAsync();
        var settings = PeeringTestPeer.SettingsFor(PeeringTestPeer.Section() with { PeerstorePath = path });
        await using (var first = await PeeringTestPeer.StartAsync(settings))
        {
            await first.DialAsync(other, _limit);
            await first.Network.Host.ConnectionsTo(other.Id)[0].Identified.WaitAsync(_limit);
            await first.Peering.StopAsync(save: true, _limit);
        }

        Assert.Equal([other.Address.ToString()], await File.ReadAllLinesAsync(path, _limit));
        await using var second = await PeeringTestPeer.StartAsync(settings);
        await second.ConnectedToAsync(other.Id, _limit);
    }

    [Fact]
    public async Task The_peerstore_file_keeps_its_order_its_names_and_peers_that_are_away()
    {
        var path = Path.Combine(_folder, "peerstore");
        var (away, named, near) = (PrivateKey.GenerateEd25519().PeerId, PrivateKey.GenerateEd25519().PeerId, PrivateKey.GenerateEd25519().PeerId);
        string[] lines =
        [
            "# a comment", "", $"/ip4/127.0.0.1/tcp/1/p2p/{away}", "/ip4/bad", $"/dns4/a.invalid/tcp/1/p2p/{named}", $"/ip4/127.0.0.1/tcp/3/p2p/{named}",
            $"/ip4/127.0.0.1/tcp/2/p2p/{near}",
        ];
        await File.WriteAllLinesAsync(path, lines, _limit);
        await using var peer = await PeeringTestPeer.StartAsync(PeeringTestPeer.SettingsFor(PeeringTestPeer.Section() with { PeerstorePath = path }) with { Dns = new FailingResolver() });
        await peer.Log.LineWithAsync("error parsing multiaddress from peerstore: /ip4/bad", _limit);
        await peer.Log.LineWithAsync($"failed to dial {near}", _limit);
        // As after an hour without contact.
        peer.Network.Host.Peerstore.ClearAddresses(away);

        await peer.Peering.StopAsync(save: true, _limit);

        var saved = await File.ReadAllLinesAsync(path, _limit);
        Assert.Equal(
            [$"/ip4/127.0.0.1/tcp/1/p2p/{away}", $"/dns4/a.invalid/tcp/1/p2p/{named}", $"/ip4/127.0.0.1/tcp/2/p2p/{near}"],
            saved);
    }

    [Fact]
    public async Task The_peerstore_file_follows_a_peer_to_its_new_address()
    {
        var path = Path.Combine(_folder, "peerstore");
        await using var moved = await PeeringTestPeer.StartAsync();
        await File.WriteAllLinesAsync(path, [$"/ip4/127.0.0.1/tcp/1/p2p/{moved.Id}"], _limit);
        await using var peer = await PeeringTestPeer.StartAsync(PeeringTestPeer.SettingsFor(PeeringTestPeer.Section() with { PeerstorePath = path }));
        await peer.Log.LineWithAsync($"failed to dial {moved.Id}", _limit);
        // Called after those of the peer itself, which were there before.
        var identified = new IdentifiedObserver();
        using var observing = peer.Network.Host.Observe(identified);
        await peer.DialAsync(moved, _limit);
        await identified.Done.WaitAsync(_limit);
        // As after an hour without contact.
        peer.Network.Host.Peerstore.ClearAddresses(moved.Id);

        await peer.Peering.StopAsync(save: true, _limit);

        Assert.Equal([moved.Address.ToString()], await File.ReadAllLinesAsync(path, _limit));
    }

    [Fact]
    public async Task A_peer_of_a_foreign_cluster_is_not_stored()
    {
        var path = Path.Combine(_folder, "peerstore");
        await using var foreign = await PeeringTestPeer.StartAsync(PeeringTestPeer.SettingsFor(PeeringTestPeer.Section([.. PeeringTestPeer.Secret.Reverse()])));
        await using var peer = await PeeringTestPeer.StartAsync(PeeringTestPeer.SettingsFor(PeeringTestPeer.Section() with { PeerstorePath = path }));
        peer.Network.Host.Peerstore.AddAddress(foreign.Address, AddressTtl.Imported);
        peer.Peering.Reconnector.Wake();
        await peer.Log.LineWithAsync($"cannot connect to {foreign.Id}", _limit);

        await peer.Peering.StopAsync(save: true, _limit);

        Assert.Empty(await File.ReadAllLinesAsync(path, _limit));
    }

    [Fact]
    public async Task With_all_peers_trusted_only_named_ones_are_protected_from_trimming()
    {
        await using var hub = await PeeringTestPeer.StartAsync();
        await using var named = await PeeringTestPeer.StartAsync();
        // Without gossip, because members of a mesh are protected too.
        await using var other = new Libp2pHost(new Libp2p.HostOptions { Key = PrivateKey.GenerateEd25519(), Secret = NetworkSecret.FromBytes(PeeringTestPeer.Secret) });
        hub.Replica.Trust(named.Id);
        await hub.DialAsync(named, _limit);
        await other.DialAsync(hub.Address, _limit);
        await hub.ConnectedToAsync(other.Id, _limit);
        // Says whether a protection is left besides the given one.
        Assert.True(hub.Network.Host.Unprotect(named.Id, "none"));
        Assert.False(hub.Network.Host.Unprotect(other.Id, "none"));
    }

    [Fact]
    public async Task An_unresolvable_name_delays_nothing_and_stays_in_the_file()
    {
        var path = Path.Combine(_folder, "peerstore");
        await using var other = await PeeringTestPeer.StartAsync();
        await File.WriteAllLinesAsync(path, ["/dnsaddr/cluster.invalid", other.Address.ToString()], _limit);
        await using var peer = await PeeringTestPeer.StartAsync(PeeringTestPeer.SettingsFor(PeeringTestPeer.Section() with { PeerstorePath = path }) with { Dns = new FailingResolver() });
        await peer.ConnectedToAsync(other.Id, _limit);
        await peer.Log.LineWithAsync("error resolving /dnsaddr/cluster.invalid, retrying: server failure", _limit);
        await peer.Peering.StopAsync(save: true, _limit);
        Assert.Equal(["/dnsaddr/cluster.invalid", other.Address.ToString()], await File.ReadAllLinesAsync(path, _limit));
    }

    [Fact]
    public async Task An_address_without_a_peer_id_leads_to_the_peer_that_listens_there()
    {
        await using var other = await PeeringTestPeer.StartAsync();
        var section = PeeringTestPeer.Section() with { PeerAddresses = [other.Address.WithoutPeer()] };
        await using var peer = await PeeringTestPeer.StartAsync(PeeringTestPeer.SettingsFor(section));
        await peer.ConnectedToAsync(other.Id, _limit);
    }

    [Fact]
    public async Task A_port_in_use_ends_the_start_with_the_address()
    {
        await using var first = await PeeringTestPeer.StartAsync();
        var taken = first.Network.Host.ListenAddresses[0];
        var failure = await Assert.ThrowsAsync<StartupException>(() =>
            PeeringTestPeer.StartAsync(PeeringTestPeer.SettingsFor(PeeringTestPeer.Section() with { ListenAddresses = [taken] })));
        Assert.Equal($"error creating libp2p host: failed to listen on any addresses: {taken} is in use by another program.", failure.Message);
    }

    [Fact]
    public async Task A_configuration_without_an_address_of_TCP_ends_the_start()
    {
        var failure = await Assert.ThrowsAsync<StartupException>(() =>
            PeeringTestPeer.StartAsync(PeeringTestPeer.SettingsFor(PeeringTestPeer.Section() with { ListenAddresses = [Multiaddr.Parse("/ip4/0.0.0.0/udp/9096/quic")] })));
        Assert.Contains("cluster.listen_multiaddress names none of TCP", failure.Message, StringComparison.Ordinal);
    }

    private sealed class FailingResolver : IDnsResolver
    {
        public Task<IReadOnlyList<System.Net.IPAddress>> ResolveAddressesAsync(string name, CancellationToken cancellationToken) => throw new IOException("server failure");

        public Task<IReadOnlyList<string>> ResolveTextAsync(string name, CancellationToken cancellationToken) => throw new IOException("server failure");
    }

    /// <summary>Leads every name to one address.</summary>
    private sealed class DnsaddrResolver(Multiaddr address) : IDnsResolver
    {
        public Task<IReadOnlyList<System.Net.IPAddress>> ResolveAddressesAsync(string name, CancellationToken cancellationToken) =>
            Task.FromResult<IReadOnlyList<System.Net.IPAddress>>([]);

        public Task<IReadOnlyList<string>> ResolveTextAsync(string name, CancellationToken cancellationToken) =>
            Task.FromResult<IReadOnlyList<string>>([$"dnsaddr={address}"]);
    }

    private sealed class IdentifiedObserver : IHostObserver
    {
        private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Done => _done.Task;

        public void OnIdentified(PeerConnection connection) => _done.TrySetResult();
    }
}
