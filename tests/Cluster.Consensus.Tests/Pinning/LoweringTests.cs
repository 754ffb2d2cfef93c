using Cluster.Consensus.Pinning;
using Cluster.Model;
using Libp2p;
using Microsoft.Extensions.Logging.Abstractions;
using static Cluster.Consensus.Tests.TestPeer;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Pinning;

/// <summary>Users' writes to a pin that has more holders than they ask for. Peers 1 to 3 are up.</summary>
public sealed class LoweringTests : IAsyncLifetime
{
    private readonly TestPeer _peer = new();

    public ValueTask InitializeAsync()
    {
        _peer.HaveFreeSpace(1, 2, 3);
        return ValueTask.CompletedTask;
    }

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    // The copy of each peer: + good, - failed, ? no response, ~ good by the word of an untrusted peer.
    [Theory]
    [InlineData(3, 1, "+??", "", "1", "")]
    [InlineData(3, 1, "-?+", "", "3", "")]
    [InlineData(3, 2, "+-+", "", "13", "")]
    [InlineData(3, 1, "---", "", "1", "")]
    [InlineData(3, 1, "--?", "", "13", "3")]
    [InlineData(3, 1, "~-+", "", "3", "")]
    [InlineData(3, 1, "--~", "", "13", "3")]
    [InlineData(-1, 1, "-+-", "", "2", "")]
    [InlineData(-1, 1, "-+-", "3", "32", "2")]
    public async Task Lowering_keeps_the_good_copies(int from, int to, string copies, string preferred, string allocated, string leaving)
    {
        await _peer.PinAsync(Request(1, Factors(from, from)));
        var trackers = Enumerable.Range(1, 3).ToDictionary(Id, n => new FakePinTracker
        {
            Failure = copies[n - 1] == '?' ? new IOException("unreachable") : null,
            Known = { [Cid(1)] = new() { Status = copies[n - 1] is '+' or '~' ? V1.TrackerStatus.Pinned : V1.TrackerStatus.PinError } },
        });
        var logger = NullLogger.Instance;
        var allocator = new MetricAllocator(_peer.Metrics, _peer.Consensus, _peer.Settings, _peer.Clock, new Random(1), logger);
        var lowering = new LoweringPlanner(allocator, peer => trackers[peer], _peer.Clock, logger)
        {
            GetEvidence = peer => new(V1.CopyState.Good) { IsUntrusted = peer == Id(copies.IndexOf('~') + 1) },
        };
        var operations = _peer.Create<PinOperations>(lowering);

        await operations.PinAsync(PinScope.All, Request(1, Factors(to, to) with { UserAllocations = Parse(preferred) }), default);
        AssertStored(allocated, leaving);
    }

    [Fact]
    public async Task A_move_and_the_users_mark_outlast_a_rename()
    {
        Assert.False((await _peer.PinAsync(Request(2, Factors(1, 1)))).HasUserAllocations);
        var pin = await _peer.PinAsync(Request(1, Factors(1, 1) with { UserAllocations = [Id(2)] }));
        var reallocator = _peer.Get<Reallocator>();
        await reallocator.CommitAsync([new Reallocation(pin, Parse("23")) { LeavingPeers = [Id(2)] }], default);
        pin = await _peer.PinAsync(Request(1, Factors(1, 1) with { Name = "new" }));
        AssertStored("32", "2");
        Assert.Empty(_peer.Tracker.Asked);

        await reallocator.CommitAsync([new Reallocation(pin, [Id(3)])], default);
        Assert.True(AssertStored("3", "").HasUserAllocations);
        Assert.False((await _peer.PinAsync(Request(1, Factors(-1, -1)))).HasUserAllocations);
    }

    private static PeerId[] Parse(string digits) => [.. digits.Select(digit => Id(digit - '0'))];

    private Pin AssertStored(string allocated, string leaving)
    {
        using var snapshot = _peer.State.CreateSnapshot();
        using var moving = snapshot.Moving();
        var replicated = PinProtobuf.Parse(PinProtobuf.ToBytes(snapshot.Find(Cid(1))!));
        Assert.Equal(Parse(allocated), replicated.Allocations!);
        Assert.Equal(Parse(leaving), replicated.LeavingPeers);
        Assert.Equal(leaving.Length > 0, moving.MoveNext());
        return replicated;
    }
}
