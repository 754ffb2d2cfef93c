using System.Collections.Concurrent;
using Cluster.Consensus.Census;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Contracts;
using Libp2p;
using static Cluster.Contracts.V1.CopyState;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Census;

/// <summary>Counts of one pin that start with its holders, among thirty peers.</summary>
public sealed class HolderCensusTests : IAsyncLifetime, ICopyReportSource
{
    private const int Peers = 30;

    private readonly TestPeer _peer = new(new ClusterOptions(), wrap: inner => new FakePeersetConsensus(inner, TestPeer.Self));
    private readonly FakeReportSource _reports = new();
    private readonly ConcurrentQueue<PeerId> _asked = [];

    public ValueTask InitializeAsync()
    {
        var consensus = (FakePeersetConsensus)_peer.Consensus;
        for (var peer = 0; peer < Peers; peer++)
        {
            consensus.Members.Add(TestPeer.Id(peer));
            consensus.Trusted.Add(TestPeer.Id(peer));
            Report(peer, Unspecified);
        }

        return ValueTask.CompletedTask;
    }

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    public IAsyncEnumerable<V1.ReportCopiesResponse> ReadAsync(
        PeerId peer, V1.ReportCopiesRequest request, CancellationToken cancellationToken)
    {
        _asked.Enqueue(peer);
        return _reports.ReadAsync(peer, request, cancellationToken);
    }

    [Fact]
    public async Task A_pin_with_all_its_copies_costs_a_request_to_each_holder()
    {
        await PinAsync(minimum: 2, 4, 5);
        Report(4, Good);
        Report(5, Good);
        Assert.Equal("Healthy 2/2: Good Good", await CountAsync());
        Assert.Equal([TestPeer.Id(4), TestPeer.Id(5)], _asked.Order());
    }

    [Theory]
    [InlineData(Unspecified, "Waiting")]
    [InlineData(Waiting, "Waiting")]
    [InlineData(Damaged, "Damaged")]
    public async Task Without_one_of_its_copies_every_peer_is_asked_once(CopyState second, string shown)
    {
        await PinAsync(minimum: 2, 4, 5);
        Report(4, Good);
        Report(5, second);
        Report(9, Retained);
        Assert.Equal($"Misplaced 2/2: Good {shown} Retained", await CountAsync());
        Assert.Equal(Enumerable.Range(0, Peers).Select(TestPeer.Id), _asked.Order());
    }

    [Theory]
    [InlineData(5)]
    [InlineData(77)]
    public async Task A_holder_that_is_down_or_has_left_has_no_good_copy(int holder)
    {
        await PinAsync(minimum: 2, 4, holder);
        Report(4, Good);
        _reports.Errors[TestPeer.Id(5)] = new ClusterException(ClusterErrorKind.Unavailable, "down");
        Assert.Equal("Degraded 1/2: Good Absent", await CountAsync());
    }

    [Fact]
    public async Task A_pin_that_moves_during_the_count_is_counted_on_its_new_holder()
    {
        await PinAsync(minimum: 1, 4);
        Report(4, Retained);
        Report(5, Failed);
        var moving = new Lazy<Task>(() => PinAsync(minimum: 1, 5));
        _reports.BeforeEach = () => moving.Value;
        Assert.Equal("Misplaced 1/1: Retained Failed", await CountAsync());
    }

    [Fact]
    public async Task A_CID_that_is_not_pinned_costs_no_request()
    {
        Assert.Equal("", await CountAsync());
        Assert.Empty(_asked);
    }

    private async Task PinAsync(int minimum, params int[] peers) =>
        await _peer.ForceAsync(TestPeer.Request(1, TestPeer.Factors(minimum, 3)) with { Allocations = [.. peers.Select(TestPeer.Id)] });

    /// <summary>Prepares a report of one page, as a tracker sends it for a few CIDs.</summary>
    private void Report(int peer, CopyState state)
    {
        if (state != Unspecified)
            _reports.Set(peer)[0].Copies.Add(new V1.ReportedCopy { Cid = TestPeer.Cid(1).ToByteString(), State = state });
        else
            _reports.Set(peer);
    }

    private async Task<string> CountAsync()
    {
        var result = "";
        await _peer.Create<CopyCensus>(this).TakeAsync(new CensusQuery { Cids = [TestPeer.Cid(1)], StartsWithHolders = true }, pin =>
        {
            result = $"{pin.Count.Health} {pin.Count.Good}/{pin.Count.Needed}: {string.Join(' ', pin.Copies.Select(copy => copy.State))}";
            return new(true);
        }, default);
        return result;
    }
}
