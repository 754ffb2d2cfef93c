using Cluster.Consensus.Census;
using Cluster.Consensus.Copies;
using Cluster.Consensus.Deltas;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Search;
using Cluster.Consensus.Sites;
using Cluster.Consensus.Status;
using Cluster.Consensus.Tests.Commits;
using Cluster.Consensus.Tests.Sites;
using Cluster.Consensus.Users;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;
using Cluster.Pinset.Transfer;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using static Cluster.Consensus.Tests.Users.UserActions;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Deltas;

public sealed class DeltaCommitTests : IAsyncLifetime
{
    private const string Key = "key";

    private readonly TestPeer _peer = new(replace: services => services.AddSingleton<ICopyProver, FakeProver>());

    private long Usage => _peer.State.Owners.GetUsage(Alice.Name).Bytes;

    private UploadStore Pieces => _peer.Get<UploadStore>();

    private PinOptions SiteUpload =>
        TestPeer.Factors(2, 2) with { Name = "site docs", ExpireAt = GoTime.FromDateTimeOffset(_peer.Clock.GetUtcNow().AddDays(1)) };

    public async ValueTask InitializeAsync()
    {
        _peer.HaveFreeSpace(0, 1, 2);
        await _peer.ForceAsync((Alice with { MaxBytes = 200, MaxPins = 2 }).ToPin(), Bob.ToPin());
    }

    public async ValueTask DisposeAsync() => await _peer.DisposeAsync();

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
    public async Task A_delta_costs_its_new_bytes_and_keeps_its_base_through_an_unpin()
    {
        await Alice.UploadAsync(_peer, 1, 72);
        await CommitAsync(Alice.GetScope(), 2, size: 1, earlier: 1);
        await Alice.UnpinAsync(_peer, 1);

        Assert.True(_peer.State.Contains(TestPeer.Cid(1)));
        Assert.Equal(72 + 1, Usage);
        var pinning = new FetchState(HasCopy: false, IsCertain: true, Bytes: 73);
        Assert.Null(pinning.FindFailure(Alice.FindRequest(_peer, 2)!, 73, Alice with { MaxBytes = 1 }, 145, default));
        await AssertFailsAsync(ClusterErrorKind.Denied, "this needs 128 B", CommitAsync(Alice.GetScope(), 3, size: 128, earlier: 2));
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
        var journal = _peer.State.Journal.End;
        var saved = CountSavedBytes();
        await AddPieceAsync(Alice.GetScope(), 1, 10);
        await AddPieceAsync(PinScope.All, 2, 10);
        Assert.Equal(saved, CountSavedBytes());
        Assert.True(IsStatusHidden(1));

        _peer.Clock.Advance(_peer.ClockLead = UploadPiece.Ttl + TimeSpan.FromMinutes(1));
        await _peer.Get<UploadExpirer>().StepAsync(default);
        Assert.Equal([1, 2], _peer.GetPinned());
        _peer.ClockLead = TimeSpan.Zero;
        await _peer.Get<UploadExpirer>().StepAsync(default);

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

    [Fact, Trait("Category", "Long")]
    public async Task A_sender_has_a_limited_number_of_pieces()
    {
        for (var piece = 1; piece <= Contracts.DeltaFormat.MaxPieces; piece++)
            await AddPieceAsync(Bob.GetScope(), piece, 1);

        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "limit of 5000 pieces", AddPieceAsync(Bob.GetScope(), 0, 1));
        Assert.Equal(Contracts.DeltaFormat.MaxPieces, (await Pieces.DiscardAsync(Bob.GetScope(), "", default)).Count);
    }

    [Fact]
    public async Task A_delta_does_not_write_the_pin_of_its_base()
    {
        await Alice.UploadAsync(_peer, 1, 72);
        var written = _peer.State.LastChangeOf(TestPeer.Cid(1));

        await CommitAsync(Alice.GetScope(), 2, size: 1, earlier: 1);

        Assert.Equal(written, _peer.State.LastChangeOf(TestPeer.Cid(1)));
        Assert.Equal(TestPeer.Cid(1), Pieces.ListReachable(PinScope.All).Single().Bases.Single().Cid);
    }

    [Fact]
    public async Task An_update_keeps_its_source_without_writing_that_pin()
    {
        await Alice.UploadAsync(_peer, 1, 72);
        var update = TestPeer.Request(2, new() { PinUpdate = TestPeer.Cid(1) });

        var write = _peer.Operations.Owned.PlanPin(Alice.Name, update, uploadedBytes: null);
        await _peer.Operations.WriteAsync(Alice.GetScope(), write, default);
        await Alice.UnpinAsync(_peer, 1);

        Assert.DoesNotContain(write.Operations, operation => operation.Cid == TestPeer.Cid(1));
        Assert.Equal([1, 2], _peer.GetPinned());
    }

    [Fact]
    public async Task A_version_is_proven_only_by_its_minimum_of_sound_copies()
    {
        await _peer.AddSiteAsync();
        var version = await _peer.PublishAsync(1);
        var holder = _peer.State.Find(version.Cid)!.Allocations![0];
        Assert.True(await ProveAsync(version.Cid));

        _peer.Copies.States[holder] = CopyState.Damaged;
        var error = await Assert.ThrowsAsync<ClusterException>(() => ProveAsync(version.Cid));
        Assert.Equal(ErrorCause.CopyNotHealed, error.Cause);

        _peer.Copies.States[holder] = CopyState.Waiting;
        var proving = ProveAsync(version.Cid);
        _peer.Clock.Advance(CopyWaiter.StandstillTimeout);
        Assert.False(await proving);
    }

    [Fact]
    public async Task The_proof_of_a_version_is_awaited_while_its_holders_hash_bytes()
    {
        await _peer.AddSiteAsync();
        var version = await _peer.PublishAsync(1);
        var samples = 0;
        ((FakeProver)_peer.Get<ICopyProver>()).Stage = ProofStage.Working;
        _peer.Copies.GetHashedBytes = () => Math.Min(++samples, 4);

        var proving = ProveAsync(version.Cid);
        await Eventually.HoldsAsync(() =>
        {
            _peer.Clock.Advance(CopyWaiter.StandstillTimeout);
            return proving.IsCompleted;
        });

        Assert.Equal(5, samples);
    }

    [Fact]
    public async Task The_base_and_the_pieces_end_with_the_acknowledgement()
    {
        await CommitOnUnpinnedBaseAsync();

        await ConfirmAsync(3);

        Assert.Equal([3], _peer.GetPinned());
        Assert.Equal(61, Usage);
        Assert.Empty(Pieces.ListReachable(PinScope.All));
    }

    [Fact]
    public async Task An_upload_with_too_few_sound_copies_fails_and_keeps_only_its_pieces()
    {
        await CommitOnUnpinnedBaseAsync();
        _peer.Copies.States[TestPeer.Id(1)] = CopyState.Damaged;

        var error = await Assert.ThrowsAsync<ClusterException>(() => ConfirmAsync(3));

        Assert.Equal(ErrorCause.CopyNotHealed, error.Cause);
        Assert.Equal([2, 3], _peer.GetPinned());
    }

    [Fact]
    public async Task A_clients_wrong_clock_does_not_raise_the_charge_of_a_site()
    {
        var options = SiteUpload with { ExpireAt = GoTime.FromDateTimeOffset(_peer.Clock.GetUtcNow().AddDays(400)) };
        await _peer.AddSiteAsync(Alice.Name);
        await Alice.UploadAsync(_peer, 1, 72, options);
        await _peer.PublishAsync(1, Alice.GetScope(), endsUpload: true);

        await CommitAsync(Alice.GetScope(), 2, size: 1, earlier: 1, options);
        await _peer.PublishAsync(2, Alice.GetScope(), endsUpload: true);

        Assert.Equal(73, Usage);
        Assert.Equal(0, _peer.State.Owners.GetUsage(Alice.Name).Pins);
    }

    [Fact]
    public async Task An_administrator_reaches_all_uploads_and_a_user_only_its_own()
    {
        await AddPieceAsync(Alice.GetScope(), 1, 10);
        await AddPieceAsync(Alice.GetScope(), 2, 20);
        await AddPieceAsync(PinScope.FromCaller(new() { User = "root", Role = V1.Role.Admin }), 3, 5);

        var all = Pieces.ListReachable(PinScope.All).Select(upload => (upload.Sender.Name, upload.Bytes));
        Assert.Equal([("alice", 30L), ("root", 5L)], all.Order());
        Assert.Empty(Pieces.ListReachable(Bob.GetScope()));
        Assert.Equal(0, _peer.State.CountListedPins());

        await Pieces.RemoveAsync(PinScope.All, Pieces.ListReachable(Alice.GetScope()).Single(), default);
        Assert.Equal([3], _peer.GetPinned());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Uploads_end_with_their_user(bool keepsPins)
    {
        await AddPieceAsync(Alice.GetScope(), 1, 10);
        await AddPieceAsync(Bob.GetScope(), 2, 10);

        await _peer.Get<UserAdministration>().DeleteUserAsync(null, new() { Name = Alice.Name, KeepPins = keepsPins }, default);

        Assert.Equal([2], _peer.GetPinned());
        Assert.Equal(0, Usage);
    }

    [Fact]
    public async Task A_piece_stays_while_its_user_may_be_in_a_gap_of_the_history()
    {
        await AddPieceAsync(Alice.GetScope(), 1, 10);
        await _peer.Consensus.CommitAsync([StateOperation.Remove(Alice.ToPin().Cid)], default);

        await _peer.DuringGapAsync(() => _peer.Get<UploadExpirer>().StepAsync(default));

        Assert.Equal([1], _peer.GetPinned());
    }

    [Fact]
    public async Task A_piece_that_a_removal_has_missed_does_not_pass_to_a_new_user_of_that_name()
    {
        await AddPieceAsync(Alice.GetScope(), 1, 10);
        await _peer.Consensus.CommitAsync([StateOperation.Remove(Alice.ToPin().Cid)], default);
        await _peer.ForceAsync((Alice with { Created = Alice.Created.AddDays(1) }).ToPin());

        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "was removed", CommitAsync(Alice.GetScope(), 2, 1, pieces: [1]));
        await _peer.Get<UploadExpirer>().StepAsync(default);

        Assert.Empty(_peer.GetPinned());
    }

    [Fact]
    public async Task A_piece_of_release_2_1_is_listed_and_can_be_continued()
    {
        var pin = TestPeer.Request(1, new() { Metadata = UploadPiece.CreateMark(10) });
        var id = _peer.Operations.Requests.CreateId();
        var parent = UploadPiece.GetParent(Alice.Name, Key);
        await _peer.Operations.WriteAsync(Alice.GetScope(), _peer.Operations.Owned.PlanHidden(Alice.Name, id, pin, parent, 10), default);
        Assert.Equal(10, Pieces.ListReachable(Alice.GetScope()).Single().Bytes);

        await CommitAsync(Alice.GetScope(), 2, size: 1, options: TestPeer.Factors(2, 2), pieces: [1]);
        await ConfirmAsync(2);

        Assert.Equal([2], _peer.GetPinned());
    }

    [Fact]
    public async Task A_piece_becomes_content_when_a_user_pins_its_CID()
    {
        await AddPieceAsync(Alice.GetScope(), 1, 10);
        await AddPieceAsync(Alice.GetScope(), 2, 10);
        await Bob.PinAsync(_peer, 2);

        using var snapshot = _peer.State.CreateSnapshot();
        Assert.True(snapshot.Uploads.IsOnlyPiece(snapshot.Find(TestPeer.Cid(1))!));
        Assert.False(snapshot.Uploads.IsOnlyPiece(snapshot.Find(TestPeer.Cid(2))!));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_piece_that_a_user_pins_loses_its_mark_and_outlives_its_upload_as_content(bool isSender)
    {
        await AddPieceAsync(Alice.GetScope(), 1, 10);
        Assert.Empty((await SearchAsync()).Pins);
        await (isSender ? Alice : Bob).PinAsync(_peer, 1, new() { Metadata = UploadPiece.CreateMark(1) });
        await AssertListedAndSavedAsync(1, isMarked: false);

        await Pieces.DiscardAsync(Alice.GetScope(), Key, default);
        await AssertListedAndSavedAsync(1, isMarked: false);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_pin_that_was_planned_before_the_piece_arrived_is_content_and_loses_the_mark(bool endsUpload)
    {
        var write = _peer.Operations.Owned.PlanPin(Bob.Name, TestPeer.Request(1), uploadedBytes: null);
        await AddPieceAsync(Alice.GetScope(), 1, 10);
        await _peer.Operations.WriteAsync(Bob.GetScope(), write, default);

        await AssertListedAndSavedAsync(1, isMarked: true);

        await (endsUpload ? Pieces.DiscardAsync(Alice.GetScope(), Key, default) : (Task)_peer.Get<PieceAdopter>().StepAsync(default));
        await AssertListedAndSavedAsync(1, isMarked: false);
    }

    [Fact]
    public async Task The_metadata_of_an_administrator_cannot_turn_content_into_a_piece()
    {
        var options = SiteUpload with { Metadata = UploadPiece.CreateMark(1) };
        await _peer.PinAsync(TestPeer.Request(1, options));
        await CommitAsync(PinScope.All, 2, size: 1, earlier: 1, options);
        await Bob.PinAsync(_peer, 1);

        Assert.All([1, 2], number => Assert.False(UploadPiece.IsPiece(_peer.State.Find(TestPeer.Cid(number))!.Options.Metadata)));
    }

    [Fact]
    public async Task A_piece_lasts_a_week_although_the_clock_that_dated_it_was_behind()
    {
        var clock = _peer.Get<PieceClock>();
        clock.Observe([]);
        await AddPieceAsync(Alice.GetScope(), 1, 10);
        var pieces = Pieces.ListReachable(PinScope.All).Single().Pieces;
        clock.Observe(pieces);
        var trueTime = _peer.Clock.GetUtcNow().AddDays(30);

        Assert.False(clock.HasExpired(pieces[0], trueTime));
        _peer.Clock.Advance(UploadPiece.Ttl);
        Assert.True(clock.HasExpired(pieces[0], trueTime + UploadPiece.Ttl));
    }

    [Fact]
    public async Task A_piece_is_dated_by_the_majority_if_the_local_clock_is_behind()
    {
        var trueTime = DateTimeOffset.FromUnixTimeSeconds(_peer.Clock.GetUtcNow().AddDays(30).ToUnixTimeSeconds());
        var store = _peer.Create<UploadStore>(new PieceClock(_peer.Create<RemovalGate>(new FakeMajority(trueTime)), _peer.Clock));
        await store.AddPieceAsync(Alice.GetScope(), Key, TestPeer.Request(1) with { Allocations = [TestPeer.Self] }, 10, default);

        Assert.Equal(trueTime + UploadPiece.Ttl, UploadPiece.GetExpiry(Pieces.ListReachable(PinScope.All).Single().Pieces[0]));
    }

    private async Task<V1.SearchPinsResponse> SearchAsync()
    {
        using var snapshot = _peer.State.CreateSnapshot();
        return await new PinSearch(snapshot, _peer.State.Sites.Current, new(), _peer.Get<ICopyCensus>(), _peer.Clock).RunAsync(default);
    }

    private async Task AssertListedAndSavedAsync(int number, bool isMarked)
    {
        using var snapshot = _peer.State.CreateSnapshot();
        using var listed = snapshot.List(new() { OmitsPieces = true });
        Assert.True(listed.MoveNext());
        Assert.Equal((TestPeer.Cid(number), isMarked), (listed.Current.Cid, UploadPiece.IsPiece(listed.Current.Options.Metadata)));
        Assert.Single((await SearchAsync()).Pins);
        Assert.False(IsStatusHidden(number));

        var saved = BackupLines.Write(snapshot).SelectMany(BackupLines.Read).ToList();
        Assert.Contains(saved, line => line.Cid == TestPeer.Cid(number));
        var requests = saved.Select(line => PinningRequest.TryFromPin(line, out var request) ? request : null).OfType<PinningRequest>();
        Assert.IsType<RequestPurpose.Pin>(Assert.Single(requests).GetPurpose());
    }

    private bool IsStatusHidden(int number)
    {
        var pin = _peer.State.Find(TestPeer.Cid(number))!;
        var status = new V1.PinInfo { Cid = pin.Cid.ToByteString() };
        foreach (var (key, value) in pin.Options.Metadata!)
            status.Metadata[key] = value;
        return _peer.State.IsOnlyPiece(status.ToByteArray());
    }

    private async Task CommitOnUnpinnedBaseAsync()
    {
        await Alice.UploadAsync(_peer, 1, 50);
        await AddPieceAsync(Alice.GetScope(), 2, 10);
        await CommitAsync(Alice.GetScope(), 3, size: 1, earlier: 1, TestPeer.Factors(2, 2), pieces: [2]);
        await Alice.UnpinAsync(_peer, 1);
    }

    private Task<bool> ProveAsync(Ipld.Cid root)
    {
        var rule = new CopyRule(Math.Max(1, _peer.State.Find(root)!.Options.Replication.Minimum), HasAllBlocks: false, static _ => true);
        return _peer.Get<CopyWaiter>().WaitWhileHashingAsync(new(root, ProofKind.Hashed, rule), default);
    }

    private Task<V1.AwaitCopiesResponse> ConfirmAsync(int root) => _peer.ConfirmDeltaAsync(Alice.GetScope(), root, copies: 2, Key);

    private long CountSavedBytes()
    {
        using var snapshot = _peer.State.CreateSnapshot();
        return BackupLines.Write(snapshot).Sum(part => part.Length);
    }

    private Task AddPieceAsync(PinScope scope, int number, long size) =>
        Pieces.AddPieceAsync(scope, Key, TestPeer.Request(number) with { Allocations = [TestPeer.Self] }, size, default);

    private async Task<Pin> CommitAsync(
        PinScope scope, int root, long size, int earlier = 0, PinOptions? options = null, int[]? pieces = null)
    {
        var request = new V1.CommitDeltaRequest
        {
            Upload = Key,
            Pin = TestPeer.Request(root, options).ToMessage(),
            Size = size,
            Base = (earlier == 0 ? default : TestPeer.Cid(earlier)).ToByteString(),
            Pieces = { (pieces ?? []).Select(piece => TestPeer.Cid(piece).ToByteString()) },
        };
        return (await _peer.Get<DeltaCommitter>().CommitAsync(scope, request, default)).Pin;
    }

    private sealed class FakeMajority(DateTimeOffset time) : IExpiryClock
    {
        public Task<GoTime?> GetAgreedTimeAsync(CancellationToken cancellationToken) =>
            Task.FromResult<GoTime?>(GoTime.FromDateTimeOffset(time));
    }

    private sealed class FakeProver : ICopyProver
    {
        /// <summary>The stage of all good copies.</summary>
        public ProofStage Stage { get; set; } = ProofStage.Proven;

        public Task<CopyProof> CheckAsync(
            PeerCopy copy, Ipld.Cid root, Contracts.V1.RunSources? sources, CopyProof? earlier, CancellationToken cancellationToken) =>
            Task.FromResult(new CopyProof(copy.State == CopyState.Good ? Stage : ProofStage.Damaged));
    }
}
