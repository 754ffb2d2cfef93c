using Cluster.Consensus.Census;
using Cluster.Consensus.Commits;
using Cluster.Consensus.Copies;
using Cluster.Consensus.Folders;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Consensus.Tests.Users;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Google.Protobuf;
using Libp2p;
using Microsoft.Extensions.DependencyInjection;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Commits;

/// <summary>The test plays the gateway of peer 0, in a cluster of four. The allocator prefers the peers with lower numbers.</summary>
public sealed class CommitTests : IAsyncLifetime
{
    private static readonly PinOptions TwoCopies = TestPeer.Factors(2, 2) with { Name = "docs" };
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly Links _links = new();
    private readonly TestPeer _peer;

    public CommitTests()
    {
        _peer = new(
            wrap: static inner => new FakePeersetConsensus(inner, TestPeer.Self)
            {
                Members = { TestPeer.Id(1), TestPeer.Id(2), TestPeer.Id(3) },
                Trusted = { TestPeer.Id(1), TestPeer.Id(2), TestPeer.Id(3) },
                Kinds = Enum.GetValues<StateOperationKind>().ToHashSet(),
            },
            replace: services => services.AddSingleton<IPeerCalls>(_links).AddSingleton<ICopyProver, TrustingProver>());
        _links.Peer = _peer;
    }

    public async ValueTask InitializeAsync()
    {
        _peer.HaveFreeSpace(0, 1, 2, 3);
        _peer.Copies.Members.UnionWith(Enumerable.Range(0, 4).Select(TestPeer.Id));
        await _peer.ForceAsync(UserActions.Alice.ToPin());
    }

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Fact]
    public async Task An_upload_whose_destinations_have_pinned_needs_no_second_call()
    {
        var response = await CommitAsync(CreateUpload(pinned: [0, 1]));

        Assert.Null(response.Wait);
        Assert.Equal([0, 1], ListHolders());
    }

    [Fact]
    public async Task An_upload_waits_until_a_peer_of_v1_1_6_has_pinned()
    {
        var upload = CreateUpload(pinned: [0]);
        _peer.Copies.States[TestPeer.Id(1)] = CopyState.Waiting;
        Assert.False((await CommitAsync(upload)).Wait.AwaitsHashes);

        var waiting = _peer.AwaitCopiesAsync(PinScope.All, upload);
        await PassUntilAsync(() => _peer.Copies.Counted > 2);
        Assert.False(waiting.IsCompleted);
        _peer.Copies.States.Clear();
        await PassUntilAsync(() => waiting.IsCompleted);

        Assert.False((await waiting).SingleCopy);
    }

    [Fact]
    public async Task An_old_holder_does_not_stand_in_for_a_peer_of_v1_1_6_without_a_hash()
    {
        var upload = CreateUpload(pinned: [0]);
        await CommitAsync(upload);
        await _peer.ForceAsync(_peer.State.Find(TestPeer.Cid(1))! with { Allocations = [TestPeer.Id(0), TestPeer.Id(1), TestPeer.Id(2)] });
        _peer.Copies.States[TestPeer.Id(1)] = CopyState.Waiting;
        ((TrustingProver)_peer.Get<ICopyProver>()).Stage = ProofStage.Working;

        var waiting = _peer.AwaitCopiesAsync(PinScope.All, upload);
        await PassUntilAsync(() => waiting.IsCompleted || _peer.Copies.Counted > 2);
        Assert.False(waiting.IsCompleted);
        _peer.Copies.States.Clear();
        await PassUntilAsync(() => waiting.IsCompleted);
        await waiting;
    }

    [Fact]
    public async Task An_upload_is_sent_to_peers_that_are_connected_if_it_needs_them()
    {
        _links.Cut.Add(TestPeer.Id(1));

        Assert.DoesNotContain(Peers(1)[0], (await AllocateAsync(TestPeer.Factors(3, 3))).Route.Peers);
        Assert.Contains(Peers(1)[0], (await AllocateAsync(TestPeer.Factors(3, 4))).Route.Peers);
        Assert.Equal(4, (await AllocateAsync(TestPeer.Factors(4, 4))).Route.Peers.Count);
    }

    [Fact]
    public async Task A_local_upload_goes_to_the_contacted_peer_which_becomes_a_holder()
    {
        var request = new V1.BlockAllocateRequest { Options = TwoCopies.ToMessage(), Local = true, Preferred = { Peers(1, 2) } };

        var allocation = await _peer.Get<UploadRouter>().AllocateAsync(PinScope.All, request, default);

        Assert.Equal(Peers(0), allocation.Route.Peers);
        Assert.Equal(1, allocation.Route.Awaited);
        Assert.Equal(2, allocation.Peers.Count);
        Assert.Contains(Peers(0)[0], allocation.Peers);
    }

    [Fact]
    public async Task A_substitute_is_a_peer_that_responds_now()
    {
        _links.Silent.UnionWith([TestPeer.Id(1), TestPeer.Id(2)]);

        var response = await CommitAsync(CreateUpload(pinned: [0], failed: [1]));

        Assert.True(response.Wait.AwaitsHashes);
        Assert.Equal([0, 3], ListHolders());
    }

    [Fact]
    public async Task Nothing_is_committed_if_no_substitute_is_left()
    {
        var upload = CreateUpload(pinned: [0], failed: [1, 2, 3]);
        upload.Delivery.Route.Peers.Add(Peers(2, 3));

        Assert.Equal(2, (await CommitAsync(upload)).UnreachableCopies);
        Assert.Null(_peer.State.Find(TestPeer.Cid(1)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_substitute_that_fails_is_replaced_until_no_candidate_is_left(bool isOneSound)
    {
        var upload = CreateUpload(pinned: [0], failed: [1]);
        await CommitAsync(upload);
        var first = ListHolders()[1];
        _peer.Copies.States[TestPeer.Id(first)] = CopyState.Failed;
        _peer.Copies.States[TestPeer.Id(5 - first)] = isOneSound ? CopyState.Good : CopyState.Failed;

        var waiting = _peer.AwaitCopiesAsync(PinScope.All, upload);
        await PassUntilAsync(() => waiting.IsCompleted);

        Assert.Equal([0, 2, 3], ListHolders());
        Assert.Equal([TestPeer.Id(first)], _peer.State.Find(TestPeer.Cid(1))!.LeavingPeers);
        if (isOneSound)
            await waiting;
        else
            Assert.Equal(ErrorCause.TooFewCopies, (await Assert.ThrowsAsync<ClusterException>(() => waiting)).Cause);
    }

    [Theory]
    [InlineData("")]
    [InlineData("alice")]
    public async Task A_staged_root_expires_until_it_is_a_version_which_is_made_once(string owner)
    {
        var (scope, change) = await StageAsync(owner);
        Assert.True(FindStaged(owner)!.Options.HasExpiry);

        var first = await _peer.AwaitCopiesAsync(scope, change, isStaged: true);
        _peer.Copies.States[TestPeer.Id(1)] = CopyState.Damaged;
        var repeated = await _peer.AwaitCopiesAsync(scope, change, isStaged: true);

        Assert.False(FindStaged(owner)!.Options.HasExpiry);
        Assert.Equal($"{TestPeer.Cid(2)}", first.Change.Version.Cid);
        Assert.Equal(first.Change.Version, repeated.Change.Version);
    }

    [Fact]
    public async Task A_staged_root_is_renewed_while_it_waits_and_unpinned_if_its_client_leaves()
    {
        var (scope, change) = await StageAsync("");
        var staged = FindStaged("")!.Options;
        ((TrustingProver)_peer.Get<ICopyProver>()).Stage = ProofStage.Working;
        using var client = new CancellationTokenSource();

        var waiting = _peer.AwaitCopiesAsync(scope, change, isStaged: true, client.Token);
        await PassUntilAsync(() => staged.EndsBefore(FindStaged("")!.Options), StagedRoots.RenewalInterval);
        Assert.True(FindStaged("")!.Options.HasExpiry);
        await client.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        Assert.Null(FindStaged(""));
    }

    [Theory]
    [InlineData("")]
    [InlineData("alice")]
    public async Task A_staged_root_loses_its_expiry_only_in_the_commit_of_its_record(string owner)
    {
        var (scope, change) = await StageAsync(owner);
        var commits = 0;
        ((FakePeersetConsensus)_peer.Consensus).Committing = _ => commits++;

        await _peer.AwaitCopiesAsync(scope, change, isStaged: true);

        Assert.Equal(1, commits);
        Assert.False(FindStaged(owner)!.Options.HasExpiry);
    }

    [Fact]
    public async Task The_renewal_of_a_users_staged_root_leaves_its_request_alone()
    {
        var (scope, _) = await StageAsync("alice");
        var staged = UserActions.Alice.FindRequest(_peer, 2)!;
        _peer.Clock.Advance(StagedRoots.RenewalInterval);

        await _peer.Get<StagedRoots>().RenewAsync(scope, TestPeer.Cid(2), TwoCopies, default);

        using var snapshot = _peer.State.CreateSnapshot();
        Assert.Equal(staged.ExpireAt, snapshot.Requests.FindRequest(staged.Id)!.ExpireAt);
        Assert.True(FindStaged("alice")!.Options.ExpireAt > staged.ExpireAt);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Without_joins_a_staged_root_has_no_expiry_and_ends_if_its_change_fails(bool fails)
    {
        ((FakePeersetConsensus)_peer.Consensus).JoinsClaims = false;
        var (scope, change) = await StageAsync("");
        Assert.False(FindStaged("")!.Options.HasExpiry);
        _peer.Copies.States[TestPeer.Id(1)] = fails ? CopyState.Damaged : CopyState.Good;

        var error = await Record.ExceptionAsync(() => _peer.AwaitCopiesAsync(scope, change, isStaged: true));

        Assert.Equal(fails, error is ClusterException);
        Assert.Equal(fails, FindStaged("") is null);
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 0)]
    [InlineData(true, 2)]
    public async Task A_failed_change_unpins_its_root_unless_that_was_added_meanwhile(bool isAdded, int hours)
    {
        var (scope, change) = await StageAsync("");
        var added = CreateUpload(pinned: [0, 1], root: 2);
        var expiry = GoTime.FromDateTimeOffset(_peer.Clock.GetUtcNow().AddHours(hours));
        if (hours > 0)
            added.Pin.Options = (TwoCopies with { ExpireAt = expiry }).ToMessage();
        if (isAdded)
            await CommitAsync(added);
        _peer.Copies.States[TestPeer.Id(1)] = CopyState.Damaged;

        await Assert.ThrowsAsync<ClusterException>(() => _peer.AwaitCopiesAsync(scope, change, isStaged: true));

        Assert.Equal(isAdded, FindStaged("") is not null);
    }

    private static ByteString[] Peers(params int[] numbers) => [.. numbers.Select(static number => TestPeer.Id(number).ToByteString())];

    /// <summary>Returns the commit of a whole upload to the peers 0 and 1.</summary>
    private static V1.CommitRequest CreateUpload(int[] pinned, int[]? failed = null, int root = 1) => new()
    {
        Pin = (TestPeer.Request(root, TwoCopies) with { Allocations = [TestPeer.Id(0), TestPeer.Id(1)] }).ToMessage(),
        Size = 10,
        Delivery = new()
        {
            Route = new() { Peers = { Peers(0, 1) }, MinCopies = 2 },
            Coverage = V1.Coverage.Whole,
            Pinned = { Peers(pinned) },
            Failed = { Peers(failed ?? []) },
        },
    };

    /// <summary>Uploads the content 1 as a folder, and stages the content 2 as its next version.</summary>
    private async Task<(PinScope Scope, V1.CommitRequest Change)> StageAsync(string owner)
    {
        var scope = owner.Length == 0 ? PinScope.All : UserActions.Alice.GetScope();
        await CommitAsync(CreateUpload(pinned: [0, 1]), scope);
        using var snapshot = _peer.State.CreateSnapshot();
        var change = CreateUpload(pinned: [0, 1], root: 2);
        var version = new V1.NewVersion { Id = FolderRecordCodec.CreateId("change"), Name = TwoCopies.Name, Root = change.Pin.Cid };
        version.Base = TestPeer.Cid(1).ToByteString();
        version.Parents.Add(FolderNames.GetHistory(snapshot, new(owner, TwoCopies.Name)).Heads[0].Id);
        change.Version = new() { Version = version, Run = new() { Id = version.Id } };
        change.Sources = new() { Base = version.Base };
        change.Delivery.Coverage = V1.Coverage.Delta;
        Assert.True((await CommitAsync(change, scope)).IsStaged);
        return (scope, change);
    }

    private Pin? FindStaged(string owner)
    {
        using var snapshot = _peer.State.CreateSnapshot();
        return FolderNames.FindClaim(snapshot, owner, TestPeer.Cid(2));
    }

    private int[] ListHolders() =>
        [.. Enumerable.Range(0, 4).Where(number => _peer.State.Find(TestPeer.Cid(1))!.IsAllocatedTo(TestPeer.Id(number)))];

    private Task<V1.CommitResponse> CommitAsync(V1.CommitRequest request, PinScope? scope = null) =>
        _peer.Get<ContentCommitter>().CommitAsync(scope ?? PinScope.All, request.Clone(), default);

    private ValueTask<V1.BlockAllocateResponse> AllocateAsync(PinOptions options) =>
        _peer.Get<UploadRouter>().AllocateAsync(PinScope.All, new() { Options = options.ToMessage() }, default);

    private Task PassUntilAsync(Func<bool> condition, TimeSpan? step = null) => Eventually.HoldsAsync(() =>
    {
        _peer.Clock.Advance(step ?? Second);
        return condition();
    });

    private sealed class Links : FakePeerCalls
    {
        public TestPeer? Peer { get; set; }

        /// <summary>The peers without a connection.</summary>
        public HashSet<PeerId> Cut { get; } = [];

        /// <summary>The peers that are connected, and do not respond.</summary>
        public HashSet<PeerId> Silent { get; } = [];

        public override bool IsConnected(PeerId peer) => !Cut.Contains(peer);

        public override async Task<PeerResult<TResponse>> CallAsync<TRequest, TResponse>(
            PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken)
        {
            if (peer == LocalPeer && request is V1.FolderCall call)
                return new((TResponse)(object)await Peer!.Get<FolderRecorder>().HandleAsync(peer, call, cancellationToken));
            return new(Silent.Contains(peer) ? new PeerError(PeerFailure.TimedOut, "it is silent") : PeerError.Unsupported);
        }
    }

    private sealed class TrustingProver : ICopyProver
    {
        /// <summary>The stage of all good copies.</summary>
        public ProofStage Stage { get; set; } = ProofStage.Proven;

        public Task<CopyProof> CheckAsync(
            PeerCopy copy, Ipld.Cid root, V1.RunSources? sources, CopyProof? earlier, CancellationToken cancellationToken) =>
            Task.FromResult(new CopyProof(copy.State == CopyState.Good ? Stage : ProofStage.Damaged));
    }
}
