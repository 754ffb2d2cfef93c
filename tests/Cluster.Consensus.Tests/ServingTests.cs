using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Serving;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Contracts;
using Cluster.Model;
using Google.Protobuf;
using Ipld;
using Libp2p;
using Microsoft.Extensions.DependencyInjection;
using ServingVerdict = Cluster.Contracts.V1.ServingVerdict;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests;

/// <summary>Tests of the verdicts, the choice of holders and the search for blocks, at peer 0 of twelve.</summary>
public sealed class ServingTests : IAsyncLifetime
{
    private static readonly Cid Root = Cid.Parse("QmbWqxBEKC3P8tqsKc98xmWNzrzDtRLMiMPL8wBuTGsMnR");
    private static readonly Cid Block = Cid.Parse("bafkreifzjut3te2nhyekklss27nh3k72ysco7y32koao5eei66wof36n5e");

    private readonly FakeBlockCalls _calls = new();
    private SinglePeerConsensus _single = null!;
    private FakePeersetConsensus _members = null!;
    private TestPeer _peer = null!;

    public ValueTask InitializeAsync()
    {
        _peer = new TestPeer(
            wrap: inner => _members = new(_single = (SinglePeerConsensus)inner, TestPeer.Self),
            replace: services => services.AddSingleton<IPeerCalls>(_calls));
        _members.Members.UnionWith(Enumerable.Range(0, 12).Select(TestPeer.Id));
        _members.Trusted.UnionWith(_members.Members);
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync() => await _peer.DisposeAsync();

    [Theory]
    [InlineData(PinType.Data, -1, ServingVerdict.Pinned)]
    [InlineData(PinType.Data, 0, ServingVerdict.Direct)]
    [InlineData(PinType.Meta, 0, ServingVerdict.Sharded)]
    public async Task A_pin_is_found_by_the_other_version_of_its_CID(PinType type, int depth, ServingVerdict expected)
    {
        await _peer.ForceAsync(CreatePin(1) with { Type = type, MaxDepth = depth });

        var location = await LocateAsync(Root.ToV1());

        Assert.Equal((expected, Root), (location.Verdict, location.Root.ToCid()));
        Assert.Equal(expected == ServingVerdict.Pinned, location.Holders.Count > 0);
    }

    [Fact]
    public async Task Allocated_peers_come_first_then_the_local_one_and_untrusted_peers_never()
    {
        await _peer.ForceAsync(CreatePin(5, 6, 7));
        _members.Trusted.Remove(TestPeer.Id(7));

        var holders = (await LocateAsync(Root)).Holders;

        Assert.Equal(ContentLocator.MaxHolders, holders.Count);
        Assert.Equal([TestPeer.Id(5), TestPeer.Id(6)], holders.Take(2).Select(holder => holder.Peer.ToPeerId()).Order());
        Assert.Equal([true, true, false], holders.Take(3).Select(holder => holder.Allocated));
        Assert.True(holders[2].Local);
        Assert.DoesNotContain(holders, holder => holder.Peer.ToPeerId() == TestPeer.Id(7));
    }

    [Fact]
    public async Task A_pin_that_another_peer_has_just_written_is_found()
    {
        Assert.Equal(ServingVerdict.Unknown, (await LocateAsync(Root)).Verdict);
        _peer.Clock.Advance(TimeSpan.FromSeconds(1));
        _single.CatchUp = async () =>
        {
            await _peer.ForceAsync(CreatePin(1));
            return PeerContact.Current;
        };

        Assert.Equal(ServingVerdict.Pinned, (await LocateAsync(Root, catchUp: true)).Verdict);
    }

    [Fact]
    public async Task A_block_is_verified_and_its_peer_is_asked_first_for_the_next_one()
    {
        _members.Members.IntersectWith(Enumerable.Range(0, 4).Select(TestPeer.Id));
        _calls.Blocks[TestPeer.Id(0)] = "bad";
        _calls.Blocks[TestPeer.Id(1)] = "bad";
        _calls.Blocks[TestPeer.Id(2)] = "hello world";

        var found = await SearchAsync(Block);
        Assert.Equal(("hello world", TestPeer.Id(2)), (found.Data.ToStringUtf8(), found.Peer.ToPeerId()));

        _calls.Asked.Clear();
        await SearchAsync(Block, TestPeer.Id(2));
        Assert.Equal([TestPeer.Id(0), TestPeer.Id(2)], _calls.Asked);
    }

    [Fact]
    public async Task A_miss_is_remembered_for_ten_seconds_unless_a_peer_did_not_respond()
    {
        _members.Members.IntersectWith([TestPeer.Id(0), TestPeer.Id(1)]);
        _calls.Silent = TestPeer.Id(1);
        await Assert.ThrowsAsync<ClusterException>(() => SearchAsync(Block));
        _calls.Silent = default;
        Assert.False((await SearchAsync(Block)).HasData);

        _calls.Blocks[TestPeer.Id(1)] = "hello world";
        Assert.False((await SearchAsync(Block)).HasData);
        _peer.Clock.Advance(TimeSpan.FromSeconds(10));
        Assert.True((await SearchAsync(Block)).HasData);
    }

    [Fact]
    public async Task A_search_waits_for_a_block_that_takes_a_minute_to_arrive()
    {
        _members.Members.IntersectWith([TestPeer.Id(0), TestPeer.Id(1)]);
        var arrival = new TaskCompletionSource();
        _calls.Blocks[TestPeer.Id(1)] = "hello world";
        _calls.Arrival = arrival.Task;

        var search = SearchAsync(Block);
        await Eventually.HoldsAsync(() => _calls.Asked.Contains(TestPeer.Id(1)), "the other peer is not asked");
        _peer.Clock.Advance(TimeSpan.FromMinutes(1));
        arrival.SetResult();

        Assert.Equal("hello world", (await search).Data.ToStringUtf8());
    }

    [Fact]
    public async Task Searches_past_the_rate_are_throttled_until_the_next_second()
    {
        for (var number = 0; number < SearchLimiter.MaxSearchesPerSecond; number++)
            Assert.False((await SearchAsync(TestPeer.Cid(number))).Throttled);

        Assert.True((await SearchAsync(Block)).Throttled);
        _peer.Clock.Advance(TimeSpan.FromSeconds(1));
        Assert.False((await SearchAsync(Block)).Throttled);
    }

    [Theory]
    [InlineData("/ip4/127.0.0.1/tcp/8080", "/ip4/127.0.0.1/tcp/5001", "/ip4/127.0.0.1/tcp/8080")]
    [InlineData("/ip4/0.0.0.0/tcp/8080", "/dns4/ipfs/tcp/5001", "/dns4/ipfs/tcp/8080")]
    [InlineData("/ip4/127.0.0.1/tcp/8080", "/ip4/10.0.0.2/tcp/5001", "/ip4/10.0.0.2/tcp/8080")]
    [InlineData("/ip6/::/tcp/8080", "/unix/run/ipfs.sock", "/ip4/127.0.0.1/tcp/8080")]
    [InlineData("/ip4/127.0.0.1/tcp/0", "/ip4/127.0.0.1/tcp/5001", null)]
    public void The_gateway_of_the_IPFS_daemon_is_reached_at_the_host_of_its_API(string listener, string api, string? expected) =>
        Assert.Equal(expected, LocalIpfsGateway.ChooseAddress([null, JsonValue.Create(listener)], Multiaddr.Parse(api)));

    private static Pin CreatePin(params int[] holders) =>
        Pin.WithOptions(Root, TestPeer.Factors(1, holders.Length)) with { Allocations = [.. holders.Select(TestPeer.Id)] };

    private Task<V1.ContentLocation> LocateAsync(Cid cid, bool catchUp = false) =>
        _peer.Get<ContentLocator>().LocateAsync(new() { Cid = cid.ToByteString(), CatchUp = catchUp }, default);

    private Task<V1.SearchBlockResponse> SearchAsync(Cid cid, PeerId likelyPeer = default) =>
        _peer.Get<SearchLimiter>().SearchAsync(new(default, cid), likelyPeer, default);

    /// <summary>Peers that each return one text for every block, or nothing.</summary>
    private sealed class FakeBlockCalls : FakePeerCalls
    {
        public Dictionary<PeerId, string> Blocks { get; } = [];

        public ConcurrentQueue<PeerId> Asked { get; } = [];

        public PeerId Silent { get; set; }

        /// <summary>Completes when the bytes of a block have crossed the link.</summary>
        public Task Arrival { get; set; } = Task.CompletedTask;

        public override async Task<PeerResult<TResponse>> CallAsync<TRequest, TResponse>(
            PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken)
        {
            Asked.Enqueue(peer);
            var block = Blocks.TryGetValue(peer, out var text) ? new V1.ReadBlockResponse { Data = ByteString.CopyFromUtf8(text) } : new();
            if (text is not null)
                await Arrival.WaitAsync(cancellationToken);
            return peer == Silent ? new(PeerError.TimedOut) : new PeerResult<TResponse>((TResponse)(object)block);
        }

        public override IAsyncEnumerable<PeerResult<TResponse>> StreamAsync<TRequest, TResponse>(
            PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken) =>
            new[] { new PeerResult<TResponse>(new PeerError(PeerFailure.Unsupported, "it sends only single blocks")) }.ToAsyncEnumerable();
    }
}
