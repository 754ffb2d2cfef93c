using Cluster.Consensus.Census;
using Cluster.Consensus.Copies;
using Cluster.Consensus.Deltas;
using Cluster.Consensus.Tests.Commits;
using Cluster.Consensus.Tests.Sites;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;
using Microsoft.Extensions.DependencyInjection;
using static Cluster.Consensus.Tests.Users.UserActions;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Deltas;

/// <summary>Alice uploads a file of 100 bytes. Of the two holders of a piece, only the one with its number has stored it.</summary>
public sealed class ResumableStoreTests : IAsyncLifetime
{
    private const string Key = "id";
    private const int Head = 9;
    private const int Root = 20;

    private readonly TestPeer _peer = new(replace: services => services.AddSingleton<ICopyProver, TrustingProver>());

    private ResumableStore Store => _peer.Get<ResumableStore>();

    public async ValueTask InitializeAsync()
    {
        _peer.HaveFreeSpace(0, 1, 2, 3, 4, Head);
        _peer.Copies.States[TestPeer.Self] = CopyState.Failed;
        await _peer.ForceAsync(Alice.ToPin(), Bob.ToPin());
        await Store.BeginAsync(Alice.GetScope(), Key, CreatePin(Head), 1, new() { Size = 100 }, default);
    }

    public async ValueTask DisposeAsync() => await _peer.DisposeAsync();

    [Fact]
    public async Task The_offset_is_full_only_after_the_finish_and_only_while_the_result_is_pinned()
    {
        _peer.Copies.States.Clear();
        await AddAsync(1, previous: 0, 0, 100);
        Assert.Equal(99, await GetOffsetAsync());

        await Alice.UploadAsync(_peer, Root, 100, TestPeer.Factors(1, 1));
        await _peer.ConfirmDeltaAsync(Alice.GetScope(), Root, copies: 1, Key);
        Assert.Equal([Head, Root], _peer.GetPinned());
        Assert.Equal(99, await GetOffsetAsync());

        await Store.FinishAsync(Alice.GetScope(), Key, new() { Cid = TestPeer.Cid(Root).ToByteString() }, default);
        Assert.Equal(100, await GetOffsetAsync());
        _peer.Copies.States[_peer.State.Find(TestPeer.Cid(Root))!.Allocations![0]] = CopyState.Waiting;
        await AssertFailsWithAsync(ErrorCause.UploadNotFound, GetOffsetAsync());
        _peer.Copies.States.Clear();
        await Alice.UnpinAsync(_peer, Root);
        await AssertFailsWithAsync(ErrorCause.UploadNotFound, GetOffsetAsync());
    }

    [Theory]
    [InlineData(CopyState.Damaged)]
    [InlineData(CopyState.Failed)]
    public async Task A_lost_piece_makes_the_offset_fall_back_and_only_a_write_removes_the_later_ones(CopyState state)
    {
        await AddAsync(1, previous: 0, 0, 30);
        await AddAsync(2, previous: 1, 25, 60);
        await AddAsync(3, previous: 2, 60, 90);
        Assert.Equal(90, await GetOffsetAsync());

        _peer.Copies.States[TestPeer.Id(2)] = state;

        Assert.Equal(30, await GetOffsetAsync(writeOffset: 90));
        Assert.Equal([1, 2, 3, Head], _peer.GetPinned());
        Assert.Equal(30, await GetOffsetAsync(writeOffset: 30));
        Assert.Equal([1, Head], _peer.GetPinned());
    }

    [Fact]
    public async Task A_holder_that_restarts_costs_nothing_and_one_that_stays_away_costs_its_pieces()
    {
        await AddAsync(1, previous: 0, 0, 30);
        await AddAsync(2, previous: 1, 30, 60);
        foreach (var returns in (bool[])[true, false])
        {
            _peer.Copies.States[TestPeer.Id(2)] = CopyState.Absent;
            await AssertFailsWithAsync(ErrorCause.NoCopyAvailable, GetOffsetAsync());
            _peer.Clock.Advance(PieceAvailability.Patience);
            _peer.Copies.States[TestPeer.Id(2)] = returns ? CopyState.Good : CopyState.Absent;

            Assert.Equal(returns ? 60 : 30, await GetOffsetAsync());
        }
    }

    [Fact]
    public async Task Two_writers_make_branches_of_which_the_longer_stays_and_the_other_cannot_go_on()
    {
        await AddAsync(1, previous: 0, 0, 50);
        await AddAsync(2, previous: 0, 0, 20);
        Assert.Equal(50, await GetOffsetAsync());

        await AddAsync(3, previous: 1, 50, 70);

        Assert.Equal([1, 3, Head], _peer.GetPinned());
        await AssertFailsWithAsync(ErrorCause.OffsetMismatch, AddAsync(4, previous: 2, 20, 90));
        Assert.Equal(70, await GetOffsetAsync());
    }

    [Fact]
    public async Task Neither_another_user_nor_a_later_one_of_the_same_name_finds_the_upload()
    {
        Assert.Equal(0, await GetOffsetAsync());
        _peer.Clock.Advance(TimeSpan.FromSeconds(1));
        await AssertFailsWithAsync(ErrorCause.UploadNotFound, Store.DiscardAsync(Bob.GetScope(), Key, default));
        Assert.Equal([Head], _peer.GetPinned());

        await _peer.ForceAsync((Alice with { Created = Alice.Created.AddDays(1) }).ToPin());

        await AssertFailsWithAsync(ErrorCause.UploadNotFound, GetOffsetAsync());
    }

    [Fact]
    public async Task An_upload_ends_before_its_pieces_expire()
    {
        _peer.Clock.Advance(UploadPiece.Ttl - UploadStore.MinRemainingLife + TimeSpan.FromSeconds(2));

        await AssertFailsWithAsync(ErrorCause.UploadNotFound, GetOffsetAsync());
    }

    [Fact]
    public async Task Receipts_are_limited_in_number_and_last_a_day()
    {
        await Alice.UploadAsync(_peer, Root, 100);
        for (var number = 100; number <= 100 + ResumableStore.MaxReceipts; number++)
        {
            var head = CreatePin(number) with { Allocations = [TestPeer.Self] };
            await Store.BeginAsync(Alice.GetScope(), $"{number}", head, 1, new() { Size = 1 }, default);
            await Store.FinishAsync(Alice.GetScope(), $"{number}", new() { Cid = TestPeer.Cid(Root).ToByteString() }, default);
            _peer.Clock.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal([Head, Root, .. Enumerable.Range(101, ResumableStore.MaxReceipts)], _peer.GetPinned());
        _peer.Clock.Advance(TimeSpan.FromDays(1));
        await _peer.Get<UploadExpirer>().StepAsync(default);
        Assert.Equal([Head, Root], _peer.GetPinned());
    }

    private static Pin CreatePin(int number) =>
        TestPeer.Request(number, TestPeer.Factors(1, 2)) with { Allocations = [TestPeer.Self, TestPeer.Id(number)] };

    private static async Task AssertFailsWithAsync(ErrorCause cause, Task call) =>
        Assert.Equal(cause, (await Assert.ThrowsAsync<ClusterException>(() => call)).Cause);

    private Task AddAsync(int number, int previous, long start, long end)
    {
        var span = new V1.FileSpan { Piece = TestPeer.Cid(number).ToByteString(), Start = start, End = end };
        span.Previous = (previous == 0 ? default : TestPeer.Cid(previous)).ToByteString();
        return Store.AddPieceAsync(Alice.GetScope(), Key, CreatePin(number), end - start, span, default);
    }

    private async Task<long> GetOffsetAsync(long writeOffset = -1)
    {
        _peer.Clock.Advance(TimeSpan.FromSeconds(1));
        return (await Store.GetAsync(Alice.GetScope(), new() { Upload = Key, WriteOffset = writeOffset }, default)).Offset;
    }

    private sealed class TrustingProver : ICopyProver
    {
        public Task<CopyProof> CheckAsync(
            PeerCopy copy, Ipld.Cid root, V1.RunSources? sources, CopyProof? earlier, CancellationToken cancellationToken) =>
            Task.FromResult(new CopyProof(ProofStage.Proven));
    }
}
