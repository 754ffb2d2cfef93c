using System.Buffers.Binary;
using Cluster.Consensus.Census;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Hosting.Clocks;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Libp2p;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.Pinning;

public sealed class MajorityClockTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_draining_peer_without_valid_pings_votes_while_it_is_connected(bool isConnected)
    {
        await using var peer = new TestPeer(wrap: static inner => new FakePeersetConsensus(inner, Self) { Trusted = { Id(1) } });
        await peer.ForceAsync(new ClusterJob(ClusterJobType.Drain, Id(1)).ToPin());
        var rightTime = GoTime.Now(peer.Clock).UnixNanoseconds;
        peer.Clock.Advance(TimeSpan.FromHours(3));
        var response = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(response, rightTime);
        var clock = CreateClock(peer, new FakeClockCalls(isConnected, [.. response, .. peer.Consensus.GetPosition()]));

        var agreed = await clock.GetAgreedTimeAsync(default).WaitAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(isConnected ? rightTime : GoTime.Now(peer.Clock).UnixNanoseconds, agreed?.UnixNanoseconds);
    }

    [Theory]
    [InlineData(true, 8, 8)]
    [InlineData(true, 0, 0)]
    [InlineData(false, 8, 0)]
    public async Task A_jump_counts_only_when_another_member_has_the_same_time(bool isConnected, int daysOfOther, int expectedDays)
    {
        await using var peer = new TestPeer(
            wrap: static inner => new FakePeersetConsensus(inner, Self) { Members = { Id(1) }, Trusted = { Id(1) } });
        var wall = new ShiftedTimeProvider(peer.Clock);
        var guard = new ClockGuard(wall);
        var clock = CreateClock(peer, new FakeClockCalls(isConnected, Encode(daysOfOther)), wall, guard);
        wall.Shift = TimeSpan.FromDays(8);

        await peer.Create<ClockJumpWorker>(guard, clock).StepAsync(default);

        Assert.Equal(Encode(expectedDays), (await clock.HandleAsync(Id(1), [], default))[..sizeof(long)]);
        Assert.Equal(expectedDays == 0, new PeerNotices(guard, wall).ClockJump is not null);

        byte[] Encode(int days)
        {
            var bytes = new byte[sizeof(long)];
            BinaryPrimitives.WriteInt64BigEndian(bytes, GoTime.FromDateTimeOffset(peer.Clock.GetUtcNow().AddDays(days)).UnixNanoseconds);
            return bytes;
        }
    }

    [Fact]
    public async Task A_lone_peer_expires_by_its_time_from_before_a_jump_for_an_hour()
    {
        await using var peer = new TestPeer();
        var wall = new ShiftedTimeProvider(peer.Clock);
        var clock = CreateClock(peer, new FakeClockCalls(false, []), wall, new ClockGuard(wall));
        wall.Shift = TimeSpan.FromDays(8);

        Assert.Equal(GoTime.Now(peer.Clock).UnixSeconds, (await clock.GetAgreedTimeAsync(default))?.UnixSeconds);
        peer.Clock.Advance(TimeSpan.FromHours(1));
        Assert.Equal(GoTime.Now(wall).UnixSeconds, (await clock.GetAgreedTimeAsync(default))?.UnixSeconds);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(64, true)]
    [InlineData(8 * 24, false)]
    [InlineData(-1, false)]
    public void A_jump_that_may_be_a_weekends_sleep_is_only_a_note(int hours, bool isNote) =>
        Assert.Equal(isNote, PeerNotices.DescribeClock(new(DateTimeOffset.UnixEpoch, TimeSpan.FromHours(hours)))?.IsNote);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_round_names_the_member_whose_changes_it_could_not_merge(bool answers)
    {
        await using var peer = new TestPeer(
            wrap: static inner => new FakePeersetConsensus(inner, Self) { Members = { Id(1) }, Trusted = { Id(1) } });
        var clock = CreateClock(peer, new FakeClockCalls(answers, [.. new byte[sizeof(long)], .. peer.Consensus.GetPosition()]));

        var round = await peer.Create<RoundApiService>(clock).MakeRoundAsync(default);

        Assert.Equal(answers, round.HasMajority);
        Assert.Equal(answers ? [] : [Id(1)], round.Missing.Select(member => PeerId.FromBytes(member.Peer.Span)));
    }

    private static MajorityClock CreateClock(TestPeer peer, FakeClockCalls calls, params object[] others) =>
        peer.Create<MajorityClock>([calls, peer.Create<MemberPoll>(calls), .. others]);

    private sealed class FakeClockCalls(bool isConnected, byte[] response) : FakePeerCalls
    {
        public override bool IsConnected(PeerId peer) => isConnected;

        public override Task<PeerResult<TResponse>> CallAsync<TRequest, TResponse>(
            PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken) =>
            Task.FromResult(new PeerResult<TResponse>((TResponse)(object)response));
    }
}
