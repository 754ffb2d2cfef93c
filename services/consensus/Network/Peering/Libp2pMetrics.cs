using System.Diagnostics;
using System.Diagnostics.Metrics;
using Libp2p;
using Libp2p.Relay;

namespace Cluster.Consensus.Peering;

/// <summary>
/// Metrics of the libp2p host under the names of v1.1.6. Those of parts that this host does not have, such as the event bus, have no samples.
/// </summary>
internal sealed class Libp2pMetrics : IHostObserver, IDisposable
{
    private const string PushProtocol = "/ipfs/id/push/1.0.0";
    private const string HopProtocol = "/libp2p/circuit/relay/0.2.0/hop";

    // Instruments whose samples all have labels. Without any tags the metrics page would add a sample without labels.
    private static readonly KeyValuePair<string, object?>[] labelled = [];

    private readonly Libp2pHost _host;
    private readonly RelayService? _relay;
    private readonly Meter _meter = new("cluster-consensus-libp2p");
    private readonly ActivityListener _dials;
    private readonly IDisposable _observing;
    private readonly Counter<long> _opened;
    private readonly Counter<long> _keyTypes;
    private readonly Counter<long> _identified;
    private readonly Counter<long> _pushes;
    private readonly Counter<long> _pushSupport;
    private readonly Histogram<int> _addressesReceived;
    private readonly Histogram<int> _protocolsReceived;
    private readonly Counter<long> _dialErrors;
    private readonly Counter<long> _dialsPerPeer;
    private readonly Histogram<double> _dialLatency;
    private readonly Counter<long> _relayCandidates;
    private readonly Histogram<double> _circuitDuration;

    /// <param name="host">The host.</param>
    /// <param name="relay">Relays for others; null if that is switched off.</param>
    public Libp2pMetrics(Libp2pHost host, RelayService? relay)
    {
        var scope = KeyValuePair.Create<string, object?>("scope", "system");
        _host = host;
        _relay = relay;
        _opened = Counter("swarm_connections_opened_total", "Connections opened");
        _keyTypes = Counter("swarm_key_types_total", "Connections by the key type of the peer");
        _dialErrors = Counter("swarm_dial_errors_total", "Failed dials by reason");
        _dialsPerPeer = Counter("swarm_dials_per_peer_total", "Dials by number of addresses that were tried");
        _dialLatency = Histogram("swarm_dial_latency_seconds", "Duration of dials", [0.001, 0.01, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 15]);
        _identified = Counter("identify_identify_total", "Peers identified");
        _pushes = Counter("identify_identify_push_total", "Identify pushes received");
        _pushSupport = Counter("identify_conn_push_support_total", "Connections by support of identify push");
        int[] counts = [1, 2, 5, 10, 15, 20, 25, 50, 100, 200];
        _addressesReceived = Histogram("identify_addrs_received", "Addresses received from a peer", counts);
        _protocolsReceived = Histogram("identify_protocols_received", "Protocols received from a peer", counts);
        Gauge("identify_addrs_count", "Announced addresses", () => [new(host.AnnouncedAddresses().Count)]);
        Gauge("identify_protocols_count", "Supported protocols", () => [new(host.Protocols.Count)]);
        Gauge("rcmgr_connections", "Open connections", () => ByDirection(static connection => 1, scope));
        Gauge("rcmgr_streams", "Open streams by the direction of their connection", () => ByDirection(static connection => connection.StreamCount, scope, new KeyValuePair<string, object?>("protocol", "")));
        Gauge("rcmgr_fds", "File descriptors of connections", () => [new(host.Connections.Count, scope)]);
        Gauge("rcmgr_limit", "Limits of the host", Limits);
        _relayCandidates = Counter("autorelay_candidates_circuit_v2_support_total", "Connected peers by support of relaying, while relays are needed");
        _circuitDuration = Histogram("relaysvc_connection_duration_seconds", "Duration of connections relayed for others", [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10]);
        AddReachability(host.Reachability);
        AddRelayService();
        AddAbsent();
        _observing = host.Observe(this);
        _dials = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == "Libp2p",
            Sample = static (ref ActivityCreationOptions<ActivityContext> options) =>
                options.Name == "libp2p.dial" ? ActivitySamplingResult.AllData : ActivitySamplingResult.None,
            ActivityStopped = OnDialled,
        };
        ActivitySource.AddActivityListener(_dials);
    }

    public void Dispose()
    {
        if (_relay is not null)
            _relay.CircuitClosed -= OnCircuitClosed;
        _observing.Dispose();
        _dials.Dispose();
        _meter.Dispose();
    }

    public void OnConnected(PeerConnection connection)
    {
        var direction = Direction(connection);
        var transport = connection.RemoteAddress.ToString();
        _opened.Add(
            1,
            direction,
            new("transport", transport.Contains("/ws", StringComparison.Ordinal) ? "websocket" : transport.Contains("/udp/", StringComparison.Ordinal) ? "quic-v1" : "tcp"),
            new("security", connection.Security),
            new("muxer", "/yamux/1.0.0"),
            new("early_muxer", _host.Options.EarlyMuxer ? "true" : "false"),
            new("ip_version", transport.StartsWith("/ip6/", StringComparison.Ordinal) ? "ip6" : "ip4"));
        _keyTypes.Add(1, direction, new("key_type", connection.RemoteKey.Type.ToString()));
    }

    public void OnIdentified(PeerConnection connection)
    {
        var protocols = _host.Peerstore.Protocols(connection.RemotePeer);
        _identified.Add(1, Direction(connection));
        _pushSupport.Add(1, new KeyValuePair<string, object?>("support", protocols.Contains(PushProtocol) ? "supported" : "not supported"));
        if (_host.Reachability.DesiredReservations > 0)
            _relayCandidates.Add(1, new KeyValuePair<string, object?>("support", protocols.Contains(HopProtocol) ? "yes" : "no"));
        _protocolsReceived.Record(protocols.Count);
        _addressesReceived.Record(_host.Peerstore.Addresses(connection.RemotePeer).Count);
    }

    public void OnUpdated(PeerConnection connection) => _pushes.Add(1, new KeyValuePair<string, object?>("dir", "inbound"));

    private static KeyValuePair<string, object?> Direction(PeerConnection connection) => new("dir", connection.IsInbound ? "inbound" : "outbound");

    private void OnDialled(Activity dial)
    {
        var outcome = new KeyValuePair<string, object?>("outcome", dial.Status == ActivityStatusCode.Error ? "failed" : "success");
        var attempts = new KeyValuePair<string, object?>("num_dials", dial.GetTagItem("attempts") ?? 1);
        _dialLatency.Record(dial.Duration.TotalSeconds, attempts, outcome);
        _dialsPerPeer.Add(1, attempts, outcome);
        if (dial.GetTagItem("failure") is { } failure)
            _dialErrors.Add(1, new("error", failure), new("ip_version", "unknown"), new("transport", "unknown"));
    }

    private IEnumerable<Measurement<long>> ByDirection(Func<PeerConnection, int> count, params KeyValuePair<string, object?>[] labels)
    {
        long inbound = 0, outbound = 0;
        foreach (var connection in _host.Connections)
        {
            if (connection.IsInbound)
                inbound += count(connection);
            else
                outbound += count(connection);
        }

        return [new(inbound, [.. labels, new("dir", "inbound")]), new(outbound, [.. labels, new("dir", "outbound")])];
    }

    private IEnumerable<Measurement<long>> Limits()
    {
        var limits = _host.Options.Limits;
        (string Name, long Value)[] named =
        [
            ("conns", limits.Connections), ("conns-inbound", limits.InboundConnections), ("streams-inbound", limits.InboundStreams), ("memory", limits.Memory),
        ];
        return named.Select(static limit => new Measurement<long>(limit.Value, new("resource", limit.Name), new("scope", "system")));
    }

    /// <summary>How others reach this host. An inbound connection from the public network is the proof, so there are no probes.</summary>
    private void AddReachability(ReachabilityStatistics reachability)
    {
        Gauge("autonat_reachability_status", "1 if a peer of the public network has connected, 0 if it is unknown", () => [new(reachability.IsPublic ? 1 : 0)]);
        Gauge("autonat_reachability_status_confidence", "3 if a peer of the public network has connected, else 0", () => [new(reachability.IsPublic ? 3 : 0)]);
        Gauge("autonat_next_probe_timestamp", "Always 0: there are no probes", static () => [new(0)]);

        Gauge("autorelay_status", "Whether relays are needed", () => [new(reachability.DesiredReservations > 0 ? 1 : 0)]);
        Gauge("autorelay_desired_reservations", "Desired reservations", () => [new(reachability.DesiredReservations)]);
        Gauge("autorelay_relay_addresses_count", "Announced addresses through relays", () => [new(RelayAddressCount())]);
        Gauge("autorelay_candidate_loop_state", "1 if more relays are sought, 2 if there are enough, 3 if none are needed", () => [new(CandidateState(reachability))]);
        Total("autorelay_relay_addresses_updated_total", "Changes of the addresses through relays", () => [new(reachability.RelayAddressUpdates)]);
        Total("autorelay_reservations_opened_total", "Reservations made", () => [new(reachability.ReservationsOpened)]);
        Total("autorelay_reservations_closed_total", "Reservations ended", () => [new(reachability.ReservationsClosed)]);
        Total("autorelay_reservation_requests_outcome_total", "Requests for reservations by result", () => reachability.ReservationRequests.GroupBy(
            static request => (Type: request.Key.IsRenewal ? "refresh" : "new", Outcome: Name(request.Key.Status)), static request => request.Value,
            static (key, counts) => new Measurement<long>(counts.Sum(), new("request_type", key.Type), new("outcome", key.Outcome))));

        Total("holepunch_outcomes_total", "Hole punching by result", () => reachability.HolePunches.Where(static punch => punch.Key.IpVersion == 0).Select(
            static punch => new Measurement<long>(punch.Value, Labels(punch.Key))));
        Total("holepunch_address_outcomes_total", "Hole punching by result at each address", () => reachability.HolePunches.Where(static punch => punch.Key.IpVersion != 0).Select(
            static punch => new Measurement<long>(punch.Value, [.. Labels(punch.Key), new("ipv", $"ip{punch.Key.IpVersion}"), new("transport", "tcp")])));
    }

    private void AddRelayService()
    {
        Gauge("relaysvc_status", "Whether this peer relays for others", () => [new(_relay is { IsServing: true } ? 1 : 0)]);
        Total("relaysvc_data_transferred_bytes_total", "Bytes relayed for others", () => [new(_relay?.RelayedBytes ?? 0)]);
        if (_relay is not null)
            _relay.CircuitClosed += OnCircuitClosed;
    }

    private void OnCircuitClosed(TimeSpan duration) => _circuitDuration.Record(duration.TotalSeconds);

    private int RelayAddressCount() => _host.AnnouncedAddresses().Count(static address => address.Has(AddressProtocol.P2pCircuit));

    private static int CandidateState(ReachabilityStatistics reachability) =>
        reachability.DesiredReservations == 0 ? 3 : reachability.ReservationsOpened - reachability.ReservationsClosed < reachability.DesiredReservations ? 1 : 2;

    private static KeyValuePair<string, object?>[] Labels(HolePunch punch) =>
    [
        new("side", punch.IsInitiator ? "initiator" : "receiver"), new("num_attempts", punch.Attempts), new("outcome", punch.Outcome switch
        {
            HolePunchOutcome.Success => "success",
            HolePunchOutcome.Cancelled => "cancelled",
            HolePunchOutcome.NoSuitableAddress => "no_suitable_address",
            _ => "failed",
        }),
    ];

    private static string Name(CircuitStatus status) => status switch
    {
        CircuitStatus.Ok => "success",
        CircuitStatus.ConnectionFailed => "connection failed",
        CircuitStatus.MalformedMessage => "malformed message",
        CircuitStatus.ReservationRefused => "reservation refused",
        CircuitStatus.PermissionDenied => "permission denied",
        CircuitStatus.ResourceLimitExceeded => "resource limit exceeded",
        _ => "err other",
    };

    /// <summary>There is no event bus here, and the memory of a connection is not measured.</summary>
    private void AddAbsent()
    {
        const string none = "No samples: not measured by this program";
        foreach (var name in (string[])[
            "eventbus_events_emitted_total", "eventbus_subscriber_event_queued", "identify_identify_pushes_triggered_total"])
            Counter(name, none);
        foreach (var name in (string[])["eventbus_subscriber_queue_full", "eventbus_subscriber_queue_length", "eventbus_subscribers_total", "rcmgr_memory"])
            Gauge(name, none, static () => []);
        foreach (var name in (string[])[
            "rcmgr_conn_memory", "rcmgr_peer_connections", "rcmgr_peer_memory", "rcmgr_peer_streams", "rcmgr_previous_conn_memory", "rcmgr_previous_peer_connections",
            "rcmgr_previous_peer_memory", "rcmgr_previous_peer_streams", "swarm_dial_ranking_delay_seconds"])
            Histogram<long>(name, none, [1]);
    }

    private Counter<long> Counter(string name, string description) => _meter.CreateCounter<long>("libp2p_" + name, null, description, labelled);

    private Histogram<T> Histogram<T>(string name, string description, IReadOnlyList<T> bounds)
        where T : struct => _meter.CreateHistogram("libp2p_" + name, null, description, null, new InstrumentAdvice<T> { HistogramBucketBoundaries = bounds });

    private void Total(string name, string description, Func<IEnumerable<Measurement<long>>> observe) =>
        _meter.CreateObservableCounter("libp2p_" + name, observe, null, description);

    private void Gauge(string name, string description, Func<IEnumerable<Measurement<long>>> observe) =>
        _meter.CreateObservableGauge("libp2p_" + name, observe, null, description);
}
