using Cluster.Consensus.Peering;
using Cluster.Hosting;
using Cluster.Hosting.Telemetry;
using Libp2p;

namespace Cluster.Consensus.Tests.Peering;

/// <summary>Tests of the metrics page: what a relay and the two peers that meet through it report.</summary>
[Trait("Category", "Slow")]
[Collection(nameof(ExclusiveMetrics))]
public sealed class RelayMetricsTests
{
    private readonly CancellationToken _limit = new CancellationTokenSource(TimeSpan.FromSeconds(60)).Token;

    [Fact]
    public async Task Relays_reservations_and_hole_punching_are_counted_under_the_names_of_v1_1_6()
    {
        using var collector = new MetricsCollector(ServiceName.Consensus);
        await using var relay = await PeeringTestPeer.StartAsync(PeeringTestPeer.SettingsFor() with { Transports = [new PublicTransport()] });
        using var ofRelay = new Libp2pMetrics(relay.Network.Host, relay.Network.Relay);
        Assert.Contains("libp2p_relaysvc_status 0\n", collector.Print(), StringComparison.Ordinal);
        await using var hidden = HiddenHost(TimeSpan.FromMinutes(1));
        using var ofHidden = new Libp2pMetrics(hidden, null);

        await hidden.DialAsync(relay.Address, _limit);
        await ShowsAsync("libp2p_autorelay_relay_addresses_count 1");

        // The seeker's dial ends only at its timeout, within which two handshakes must complete.
        await using (var seeker = HiddenHost(TimeSpan.FromSeconds(10)))
        {
            // The relay connects them. Neither has a public address for a direct connection.
            var error = await Assert.ThrowsAsync<DialException>(() => seeker.DialAsync(Multiaddr.Parse($"{relay.Address}/p2p-circuit/p2p/{hidden.Id}"), _limit));
            Assert.Equal(DialFailure.OnlyRelayed, error.Failure);
            await ShowsAsync("""libp2p_holepunch_outcomes_total{num_attempts="3",outcome="no_suitable_address",side="initiator"} 1""");
        }

        await ShowsAsync("libp2p_relaysvc_connection_duration_seconds_count 1");
        string[] expected =
        [
            "libp2p_autorelay_status 1", "libp2p_autorelay_desired_reservations 2", "libp2p_autorelay_reservations_opened_total 1", "libp2p_autorelay_candidate_loop_state 1",
            """libp2p_autorelay_candidates_circuit_v2_support_total{support="yes"} 1""",
            """libp2p_autorelay_reservation_requests_outcome_total{outcome="success",request_type="new"} 1""",
            "libp2p_relaysvc_status 1", "libp2p_autonat_reachability_status 1", "libp2p_autonat_reachability_status_confidence 3",
        ];
        var lines = collector.Print().Split('\n');
        Assert.Empty(expected.Except(lines));
        Assert.Equal(relay.Network.Relay!.RelayedBytes, lines.Where(line => line.StartsWith("libp2p_relaysvc_data_transferred_bytes_total ", StringComparison.Ordinal)).Max(line => long.Parse(line.Split(' ')[1], null)));
        Assert.InRange(relay.Network.Relay.RelayedBytes, 100, 100_000);

        Task ShowsAsync(string line) => Eventually.HoldsAsync(
            TimeSpan.FromMinutes(2),
            () => Task.FromResult(collector.Print().Contains(line + "\n", StringComparison.Ordinal) ? null : line),
            collector.Print);
    }

    private static Libp2pHost HiddenHost(TimeSpan dialTimeout) => new(new Libp2p.HostOptions
    {
        Key = PrivateKey.GenerateEd25519(), Secret = NetworkSecret.FromBytes(PeeringTestPeer.Secret), Relay = true, DialTimeout = dialTimeout,
    });
}
