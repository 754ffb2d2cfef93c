using Cluster.Consensus.Deltas;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Sites;
using Cluster.Consensus.Tests.Sites;
using Cluster.Consensus.Tests.Users;
using Cluster.Consensus.Users;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;
using Cluster.Pinset.Transfer;
using static Cluster.Consensus.Tests.Users.UserActions;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Deltas;

public sealed class DeltaCommitTests : IAsyncLifetime
{
    private const string Key = "key";

    private readonly TestPeer _peer = new();

    private long Usage => _peer.State.Owners.GetUsage(Alice.Name).Bytes;

    private PieceStore Pieces => _peer.Get<PieceStore>();

    private PinOptions SiteUpload =>
        TestPeer.Factors(2, 2) with { Name = "site docs", ExpireAt = GoTime.FromDateTimeOffset(_peer.Clock.GetUtcNow().AddDays(1)) };

    public async Task InitializeAsync()
    {
        _peer.HaveFreeSpace(0, 1, 2);
        await _peer.ForceAsync((Alice with { MaxBytes = 200, MaxPins = 2 }).ToPin(), Bob.ToPin());
    }

    public async Task DisposeAsync() => await _peer.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Ten_versions_fit_a_quota_of_less_than_three_whoever_publishes_them(bool isAdministrator)
    {
        var scope = isAdministrator ? PinScope.All : Alice.GetScope();
        await _peer.AddSiteAsync(Alice.Name);
        await Alice.UploadAsync(_peer, 1, 72, SiteUpload);
        await _peer.PublishAsync(1, Alice.GetScope(), endsUpload: true);
        for (var version = 2; version <= 10; version++)
        {
            await CommitAsync(scope, version, size: 1, earlier: version - 1, SiteUpload);
            await _peer.PublishAsync(version, scope, endsUpload: true);
            await _peer.PromoteAsync();
        }

        await _peer.RollBackAsync();
        await _peer.PromoteAsync();
        Assert.Equal(72 + 9, Usage);
        Assert.Equal(TestPeer.Cid(10), VersionRule.FindBase(_peer.GetVersions())!.Cid);
    }

    [Fact]
    public async Task Dropping_the_version_before_some_previews_does_not_raise_the_charge()
    {
        await _peer.AddSiteAsync(Alice.Name);
        await Alice.UploadAsync(_peer, 1, 72, SiteUpload);
        var first = await _peer.PublishAsync(1, Alice.GetScope(), endsUpload: true);
        for (var version = 2; version <= 4; version++)
        {
            await _peer.PromoteAsync();
            var earlier = BitConverter.ToInt32(VersionRule.FindBase(_peer.GetVersions())!.Cid.Multihash.Digest);
            await CommitAsync(Alice.GetScope(), version, size: 1, earlier, SiteUpload);
            var draft = new VersionDraft(TestPeer.Cid(version)) { EndsUpload = true, IsPreview = version < 4 };
            await _peer.PublishAsync(draft, Alice.GetScope());
        }

        await _peer.PromoteAsync();
        await _peer.Get<SitePublisher>().DeleteAsync(Alice.GetScope(), "docs", $"{first.Id}", default);
        await _peer.Get<RequestExpirer>().StepAsync(default);
        Assert.Equal([2, 3, 4], _peer.GetPinned());
        Assert.Equal(72 + 3, Usage);
    }

    [Fact]
    public async Task Another_pin_costs_its_whole_size_and_keeps_its_base_through_an_unpin()
    {
        await Alice.UploadAsync(_peer, 1, 72);
        await CommitAsync(Alice.GetScope(), 2, size: 1, earlier: 1);
        await Alice.UnpinAsync(_peer, 1);

        Assert.True(_peer.State.Contains(TestPeer.Cid(1)));
        Assert.Equal(72 + 73, Usage);
        var pinning = new FetchState(HasCopy: false, IsCertain: true, Bytes: 73);
        Assert.Null(pinning.FindFailure(Alice.FindRequest(_peer, 2)!, 73, Alice with { MaxBytes = 1 }, 145, default));
        await AssertFailsAsync(ClusterErrorKind.Denied, "this needs 74 B", CommitAsync(Alice.GetScope(), 3, size: 1, earlier: 2));
    }

    [Fact]
    public async Task An_administrators_delta_names_its_base_and_stays_a_claim_of_its_own()
    {
        await _peer.PinAsync(TestPeer.Request(1, new() { Name = "old" }));
        await CommitAsync(PinScope.All, 2, size: 1, earlier: 1);

        var pin = _peer.State.Find(TestPeer.Cid(2))!;
        Assert.Equal(("", TestPeer.Cid(1)), (pin.Options.Name, pin.Options.PinUpdate));
        Assert.True(RequestedContent.IsMetered(pin.Options.Metadata!));
        Assert.False(RequestedContent.IsMarked(pin));
    }

    [Fact]
    public async Task The_base_or_the_piece_of_another_user_pins_nothing()
    {
        await Bob.UploadAsync(_peer, 1, 10);
        await AddPieceAsync(Bob.GetScope(), 2, 10);

        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "was removed", CommitAsync(Alice.GetScope(), 3, 1, earlier: 1));
        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "was removed", CommitAsync(Alice.GetScope(), 3, 1, pieces: [2]));
        Assert.Empty(await Pieces.DiscardAsync(Alice.GetScope(), "", default));
        Assert.Equal([1, 2], _peer.GetPinned());
    }

    [Fact]
    public async Task Pieces_count_as_bytes_once_and_not_as_pins()
    {
        foreach (var piece in (int[])[1, 2, 3])
            await AddPieceAsync(Alice.GetScope(), piece, 60);
        await AssertFailsAsync(ClusterErrorKind.Denied, "180 B of unfinished uploads", AddPieceAsync(Alice.GetScope(), 4, 60));

        await CommitAsync(Alice.GetScope(), 5, size: 10, pieces: [1, 2, 3]);
        Assert.Equal(190, Usage);
        await Pieces.DiscardAsync(Alice.GetScope(), Key, default);
        Assert.Equal(new(1, 190), _peer.State.Owners.GetUsage(Alice.Name));
        Assert.Equal([5], _peer.GetPinned());
    }

    [Fact]
    public async Task Pieces_leave_no_trace_and_expire_only_by_the_clock_of_the_majority()
    {
        var (journal, saved) = (_peer.State.Journal.End, CountSavedBytes());
        await AddPieceAsync(Alice.GetScope(), 1, 10);
        await AddPieceAsync(PinScope.All, 2, 10);
        Assert.Equal(saved, CountSavedBytes());

        _peer.Clock.Advance(_peer.ClockLead = UploadPiece.Ttl + TimeSpan.FromMinutes(1));
        await _peer.Get<PieceExpirer>().StepAsync(default);
        Assert.Equal([1, 2], _peer.GetPinned());
        _peer.ClockLead = TimeSpan.Zero;
        await _peer.Get<PieceExpirer>().StepAsync(default);

        Assert.Empty(_peer.GetPinned());
        Assert.Equal(journal, _peer.State.Journal.End);
        Assert.Empty(_peer.State.History.List(TimeSpan.FromDays(1)).SelectMany(page => page));
        Assert.Empty(_peer.State.History.Requests.ListContents(TimeSpan.FromDays(1)));
    }

    [Fact]
    public async Task A_user_cannot_hide_a_pin_with_the_mark_of_a_piece()
    {
        await Bob.PinAsync(_peer, 1, new() { Metadata = UploadPiece.CreateMark(1) });

        Assert.False(UploadPiece.IsPiece(_peer.State.Find(TestPeer.Cid(1))!.Options.Metadata));
    }

    [Fact]
    public async Task A_sender_has_a_limited_number_of_pieces()
    {
        for (var piece = 1; piece <= PieceStore.MaxPieces; piece++)
            await AddPieceAsync(Bob.GetScope(), piece, 1);

        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "limit of 1000 pieces", AddPieceAsync(Bob.GetScope(), 0, 1));
        Assert.Equal(PieceStore.MaxPieces, (await Pieces.DiscardAsync(Bob.GetScope(), "", default)).Count);
    }

    private long CountSavedBytes()
    {
        using var snapshot = _peer.State.CreateSnapshot();
        return BackupLines.Write(snapshot).Sum(part => part.Length);
    }

    private Task AddPieceAsync(PinScope scope, int number, long size) =>
        Pieces.AddAsync(scope, Key, TestPeer.Request(number) with { Allocations = [TestPeer.Self] }, size, default);

    private Task<Pin> CommitAsync(PinScope scope, int root, long size, int earlier = 0, PinOptions? options = null, int[]? pieces = null)
    {
        var request = new V1.CommitDeltaRequest
        {
            Upload = Key,
            Pin = TestPeer.Request(root, options).ToMessage(),
            Size = size,
            Base = (earlier == 0 ? default : TestPeer.Cid(earlier)).ToByteString(),
            Pieces = { (pieces ?? []).Select(piece => TestPeer.Cid(piece).ToByteString()) },
        };
        return _peer.Get<DeltaCommitter>().CommitAsync(scope, request, default);
    }
}
