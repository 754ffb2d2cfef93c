using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Reach;
using Microsoft.Extensions.DependencyInjection;
using static Cluster.Contracts.Api.V1.PublicVerdict;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Reach;

public sealed class PublicAccessTests : IAsyncLifetime
{
    private const string Quic = "/ip4/45.0.0.1/udp/4001/quic-v1";
    private const string Tcp = "/ip4/45.0.0.1/tcp/4001";
    private const string Forwarded = "/ip4/45.0.0.1/tcp/14001";
    private const string WebRtc = "/ip4/45.0.0.1/udp/4001/webrtc-direct/certhash/uEiCi2jvXo2oTtMtd6CFlTqX8nYZ8ulvD9y_B8WDMNWZoFg";
    private const string Relayed = "/ip4/45.0.0.9/tcp/443/wss/p2p/12D3KooWDaaQbvRB3dg2BUqeWahsDVFjVH89Xri1Mf7GirExWjVB/p2p-circuit";

    private static readonly Dictionary<string, Action<V1.Exposure>> Changes = new()
    {
        ["no DHT"] = static exposure => exposure.DhtPeers = 0,
        ["DHT not reported"] = static exposure => exposure.ClearDhtPeers(),
        ["firewall"] = static exposure => exposure.AutoNat = new() { IsPrivate = true },
        ["not tested yet"] = static exposure => exposure.AutoNat = new(),
        ["AutoNAT not reported"] = static exposure => exposure.AutoNat = null,
        ["only relays and LAN"] = static exposure => SetAddresses(exposure, Quic, Relayed, "/ip4/192.168.1.2/udp/4001/webrtc-direct"),
        ["UDP not confirmed"] = static exposure => SetAddresses(exposure, Tcp, Tcp, WebRtc),
        ["plain WebSocket"] = static exposure => SetAddresses(exposure, Tcp, Tcp, Tcp + "/ws", "/newer/transport"),
        ["AutoTLS"] = static exposure => SetAddresses(exposure, Tcp, "/dns4/45-0-0-1.k51.libp2p.direct/tcp/4001/tls/ws"),
        ["silenced"] = static exposure => exposure.SilencingSetting = "Provide.Enabled",
        ["provider offline"] = static exposure => exposure.Announcements.IsOnline = false,
        ["legacy provider"] = static exposure => exposure.Announcements = null,
        ["short queue"] = static exposure => exposure.Announcements.WaitingCids = 1000,
        ["long queue"] = static exposure => exposure.Announcements.WaitingCids = 1001,
        ["overdue"] = static exposure => exposure.Announcements.OverdueRegions = 1,
        ["private"] = static exposure => exposure.Network = V1.ExposedNetwork.Private,
        ["own bootstrap"] = static exposure => exposure.Network = V1.ExposedNetwork.PresumedPrivate,
        ["local"] = static exposure => exposure.Network = V1.ExposedNetwork.Local,
        ["forwarded port"] = static exposure => Append(exposure, new() { IsPrivate = true, Unreachable = { Tcp } }),
        ["another port reached"] = static exposure => Append(exposure, new() { IsPublic = true, Reachable = { Tcp } }),
        ["forwarded port closed"] = static exposure => Append(exposure, new() { IsPublic = true, Unreachable = { Forwarded } }),
        ["forwarded port reached"] = static exposure => Append(exposure, new() { Reachable = { Forwarded } }),
        ["hidden settings"] = static exposure => exposure.Network = V1.ExposedNetwork.Unspecified,
    };

    private readonly FakeExposures _peers = new();
    private readonly TestPeer _peer;

    public PublicAccessTests() => _peer = new(replace: services => services.AddSingleton<IPeerCalls>(_peers));

    public ValueTask InitializeAsync()
    {
        foreach (var number in Enumerable.Range(0, 3))
        {
            _peers.Reports[TestPeer.Id(number)] = CreateOpen(number);
            _peers.Announced.Add($"ipfs{number}");
        }

        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync() => await _peer.DisposeAsync();

    [Theory]
    [InlineData("no DHT", No, "dht")]
    [InlineData("DHT not reported", Unknown, "dht")]
    [InlineData("firewall", No, "reachability browsers")]
    [InlineData("not tested yet", Unknown, "reachability browsers")]
    [InlineData("AutoNAT not reported", Unknown, "reachability browsers")]
    [InlineData("only relays and LAN", No, "reachability browsers")]
    [InlineData("UDP not confirmed", Partly, "browsers")]
    [InlineData("plain WebSocket", Partly, "browsers")]
    [InlineData("AutoTLS", Yes, "")]
    [InlineData("silenced", No, "announcements")]
    [InlineData("provider offline", No, "announcements")]
    [InlineData("legacy provider", Unknown, "announcements")]
    [InlineData("short queue", Yes, "")]
    [InlineData("long queue", Partly, "announcements")]
    [InlineData("overdue", Partly, "announcements")]
    [InlineData("private", Private, "")]
    [InlineData("own bootstrap", Unknown, "network")]
    [InlineData("local", No, "network")]
    [InlineData("forwarded port", Unknown, "reachability browsers")]
    [InlineData("another port reached", Unknown, "reachability browsers")]
    [InlineData("forwarded port closed", No, "reachability browsers")]
    [InlineData("forwarded port reached", Partly, "browsers")]
    [InlineData("hidden settings", Unknown, "network")]
    public async Task Each_defect_has_its_verdict_and_a_cure(string change, Api.PublicVerdict verdict, string checks)
    {
        Changes[change](_peers.Reports[TestPeer.Self]);

        var access = await _peer.Get<PublicAccessChecker>().CheckPeersAsync(isLocal: true, default);

        var defects = Assert.Single(access.Holders).Findings.Where(finding => finding.State != Api.PublicCheckState.Good).ToList();
        Assert.Equal((verdict, checks), (access.Verdict, string.Join(' ', defects.Select(finding => finding.Check))));
        Assert.All(defects, finding => Assert.NotEmpty(finding.Cure));
        Assert.StartsWith($"{verdict}: ", access.Summary);
        Assert.Empty(_peers.Searchers);
    }

    [Theory]
    [InlineData(Yes, Yes, Yes, Yes)]
    [InlineData(Yes, No, Yes, Partly)]
    [InlineData(Yes, Unknown, Yes, Unknown)]
    [InlineData(Yes, Partly, Yes, Partly)]
    [InlineData(No, Unknown, Unknown, Unknown)]
    [InlineData(No, Private, No, No)]
    [InlineData(Private, Unknown, Unknown, Unknown)]
    [InlineData(Private, Private, Private, Private)]
    public void A_pin_needs_one_good_holder_and_the_cluster_needs_all(
        Api.PublicVerdict first, Api.PublicVerdict second, Api.PublicVerdict ofPin, Api.PublicVerdict ofCluster)
    {
        Api.PublicHolder[] holders = [new() { Peer = new(), Verdict = first }, new() { Peer = new(), Verdict = second }];
        Assert.Equal(ofPin, PublicVerdictRule.JudgePin(holders, [[first, second]]).Verdict);
        Assert.Equal(ofCluster, PublicVerdictRule.JudgePeers(holders, isLocal: false).Verdict);
    }

    [Fact]
    public void Each_shard_of_a_file_needs_a_good_holder()
    {
        Assert.Equal(Yes, PublicVerdictRule.JudgePin([], [[Yes, No], [Unknown, Yes]]).Verdict);
        Assert.Equal(No, PublicVerdictRule.JudgePin([], [[Yes, No], [No]]).Verdict);
        Assert.Equal(No, PublicVerdictRule.JudgePin([], [[Yes], []]).Verdict);
    }

    [Fact]
    public async Task A_peer_without_a_copy_searches_and_holders_otherwise_search_for_each_other()
    {
        Assert.Equal(Yes, (await CheckAsync(holders: [1, 2])).Verdict);
        Assert.Equal([TestPeer.Self], _peers.Searchers);

        _peers.Announced.Remove("ipfs0");
        Assert.Equal([No, Yes], (await CheckAsync(holders: [0, 1])).Holders.Select(holder => holder.Verdict));
        Assert.Equal(2, _peers.Searchers.Count);

        _peers.IsTruncated = true;
        Assert.Equal([Unknown, Yes], (await CheckAsync(holders: [0, 1])).Holders.Select(holder => holder.Verdict));
    }

    [Fact]
    public async Task A_lone_holder_is_not_confirmed_by_its_own_search()
    {
        Assert.Equal(Unknown, (await CheckAsync(holders: [0], isForced: true)).Verdict);
        Assert.Empty(_peers.Searchers);
    }

    [Fact]
    public async Task A_Kubo_that_a_search_can_crash_searches_only_when_forced()
    {
        _peers.Reports[TestPeer.Self].SearchesSafely = false;
        var access = await CheckAsync(holders: [1]);
        Assert.Equal(Unknown, access.Verdict);
        Assert.Contains("--force-search", access.Holders[0].Findings.Single(finding => finding.Check == "search").Cure);
        Assert.Empty(_peers.Searchers);

        Assert.Equal(Yes, (await CheckAsync(holders: [1], isForced: true)).Verdict);
    }

    [Fact]
    public async Task An_older_holder_is_unknown_and_a_reachable_peer_without_its_copy_does_not_count()
    {
        _peers.Reports.Remove(TestPeer.Id(1));
        _peer.Copies.States[TestPeer.Id(2)] = CopyState.Waiting;

        var access = await CheckAsync(holders: [1, 2]);

        Assert.Equal([Unknown, Unknown, No], access.Holders.Select(holder => holder.Verdict).Prepend(access.Verdict));
        Assert.Contains("v1.1.6", Assert.Single(access.Holders[0].Findings).Message);
    }

    [Fact]
    public async Task A_private_network_is_never_searched()
    {
        foreach (var report in _peers.Reports.Values)
            Changes["private"](report);
        Assert.Contains("it is intended", (await CheckAsync(holders: [1, 2], isForced: true)).Summary);
        Assert.Empty(_peers.Searchers);
    }

    private static V1.Exposure CreateOpen(int number) => new()
    {
        IpfsId = $"ipfs{number}",
        Network = V1.ExposedNetwork.Public,
        SearchesSafely = true,
        Addresses = { Tcp, Quic, WebRtc },
        DhtPeers = 200,
        AutoNat = new() { Reachable = { Tcp, Quic } },
        Announcements = new() { IsOnline = true, CidsPerMinute = 100, Regions = 4 },
    };

    private static void Append(V1.Exposure exposure, V1.Exposure.Types.AutoNat autoNat)
    {
        SetAddresses(exposure, Forwarded, Forwarded);
        exposure.ConfiguredAddresses.Add(Forwarded);
        exposure.AutoNat = autoNat;
    }

    private static void SetAddresses(V1.Exposure exposure, string confirmed, params string[] announced)
    {
        exposure.Addresses.Clear();
        exposure.Addresses.Add(announced);
        exposure.AutoNat = new() { Reachable = { confirmed } };
    }

    private async Task<Api.PublicAccess> CheckAsync(int[] holders, bool isForced = false)
    {
        _peers.Searchers.Clear();
        await _peer.ForceAsync(TestPeer.Request(1, TestPeer.Factors(1, 2)) with { Allocations = [.. holders.Select(TestPeer.Id)] });
        return await _peer.Get<PublicAccessChecker>().CheckPinAsync(TestPeer.Cid(1), isForced, default);
    }
}
