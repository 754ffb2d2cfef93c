using Cluster.Consensus.Census;
using Cluster.Consensus.Copies;
using Cluster.Consensus.PeerCalls;
using Cluster.Contracts;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Commits;

public sealed class ProofTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch.AddDays(100);

    private readonly FakeScrubs _holder = new();
    private CopyProof? _proof;

    [Theory]
    [InlineData("Proven Proven Damaged", false, 0, "Acknowledge")]
    [InlineData("Proven Working", false, 0, "Wait")]
    [InlineData("Proven Healing", false, 0, "Wait")]
    [InlineData("Healing Healing", false, 0, "Damaged")]
    [InlineData("Proven Damaged", false, 0, "Damaged")]
    [InlineData("Proven Failed", false, 9, "Wait")]
    [InlineData("Proven Failed", false, 10, "TooFewCopies")]
    [InlineData("Proven Waiting", false, 119, "Wait")]
    [InlineData("Proven Waiting", false, 120, "TooFewCopies")]
    [InlineData("Waiting Failed", true, 10, "Acknowledge")]
    [InlineData("Proven Damaged", true, 0, "Damaged")]
    public void An_upload_of_two_copies_needs_two_proofs(string stages, bool hasAllBlocks, int idleSeconds, string verdict)
    {
        var rule = new CopyRule(2, hasAllBlocks, _ => true) { Receivers = [TestPeer.Id(0), TestPeer.Id(1)] };

        Assert.Equal(Enum.Parse<ProofVerdict>(verdict), rule.Decide(Parse(stages), TimeSpan.FromSeconds(idleSeconds)));
    }

    [Theory]
    [InlineData("Failed Proven", 10, "Acknowledge")]
    [InlineData("Proven Failed", 10, "TooFewCopies")]
    [InlineData("Proven Waiting", 119, "Wait")]
    [InlineData("Proven Waiting", 120, "TooFewCopies")]
    public void A_holder_that_has_received_nothing_of_a_whole_upload_needs_a_proof(string stages, int idleSeconds, string verdict)
    {
        var rule = new CopyRule(2, HasAllBlocks: true, _ => true) { Receivers = [TestPeer.Id(0)] };

        Assert.Equal(Enum.Parse<ProofVerdict>(verdict), rule.Decide(Parse(stages), TimeSpan.FromSeconds(idleSeconds)));
    }

    [Theory]
    [InlineData(PeerFailure.Unsupported, true, "Acknowledge")]
    [InlineData(PeerFailure.Unsupported, false, "Acknowledge")]
    [InlineData(PeerFailure.Unreachable, true, "TooFewCopies")]
    public async Task A_holder_that_is_too_old_to_hash_counts_beside_a_proof(PeerFailure failure, bool hasAllBlocks, string verdict)
    {
        var rule = new CopyRule(2, hasAllBlocks, _ => true) { Receivers = [TestPeer.Id(0)] };
        var proofs = Parse("Proven");
        _holder.Error = new(failure, "no response");

        await CheckAsync(CopyState.Good, hashedAfterSeconds: -2);
        proofs[TestPeer.Id(1)] = _proof!;

        Assert.Equal(Enum.Parse<ProofVerdict>(verdict), rule.Decide(proofs, CopyTimeouts.ErrorDelay));
    }

    [Fact]
    public async Task A_delta_whose_holders_are_all_too_old_to_hash_fails_at_once_and_says_why()
    {
        _holder.Error = PeerError.Unsupported;
        await CheckAsync(CopyState.Good, hashedAfterSeconds: -2);
        var proofs = new Dictionary<PeerId, CopyProof> { [TestPeer.Id(1)] = _proof! };

        Assert.Equal(ProofVerdict.TooFewCopies, new CopyRule(1, HasAllBlocks: false, _ => true).Decide(proofs, TimeSpan.Zero));
        Assert.Contains("v1.1.6, which cannot hash", _proof!.Reason);
    }

    [Theory]
    [InlineData("Proven Waiting", false, false)]
    [InlineData("Failed Waiting", false, true)]
    [InlineData("Proven Waiting", true, true)]
    public void A_queue_is_awaited_without_a_limit_if_the_upload_depends_on_it(string stages, bool hasAllBlocks, bool isIdle)
    {
        var rule = new CopyRule(2, hasAllBlocks, _ => true) { Receivers = [TestPeer.Id(0), TestPeer.Id(1)] };
        var proofs = Parse(stages);
        Assert.True(rule.IsIdle(proofs));

        proofs[TestPeer.Id(1)] = proofs[TestPeer.Id(1)] with { IsQueued = true };

        Assert.Equal(isIdle, rule.IsIdle(proofs));
    }

    [Fact]
    public void A_whole_upload_whose_root_was_unpinned_does_not_fail() =>
        Assert.Equal(
            ProofVerdict.Acknowledge,
            new CopyRule(2, HasAllBlocks: true, _ => true).Decide(new Dictionary<PeerId, CopyProof>(), CopyTimeouts.ErrorDelay));

    [Theory]
    [InlineData("Proven Proven Working", false, 0, true, false)]
    [InlineData("Proven Working Failed", false, 119, false, true)]
    [InlineData("Proven Waiting Failed", false, 120, false, false)]
    [InlineData("Proven Failed Damaged", false, 9, false, true)]
    [InlineData("Proven Failed Damaged", false, 10, false, false)]
    [InlineData("Proven", false, 0, false, false)]
    [InlineData("Working Proven", true, 0, true, false)]
    [InlineData("Damaged Proven", true, 10, false, false)]
    public void An_upload_waits_for_a_second_copy_while_a_candidate_can_make_one(
        string stages, bool hasAllBlocks, int idleSeconds, bool has, bool waits)
    {
        var rule = new CopyRule(1, hasAllBlocks, _ => true)
        {
            Receivers = [TestPeer.Id(0)],
            Candidates = [TestPeer.Id(0), TestPeer.Id(1), TestPeer.Id(2)],
        };

        Assert.Equal(has, rule.HasSecondCopy(Parse(stages)));
        Assert.Equal(waits, rule.AwaitsSecondCopy(Parse(stages), TimeSpan.FromSeconds(idleSeconds)));
    }

    [Fact]
    public void The_word_of_an_untrusted_holder_is_not_enough()
    {
        var rule = new CopyRule(1, HasAllBlocks: false, peer => peer == TestPeer.Self);

        Assert.Equal(ProofVerdict.Wait, rule.Decide(Parse("Working Proven"), TimeSpan.Zero));
        Assert.Equal(ProofVerdict.Damaged, rule.Decide(Parse("Damaged Proven"), TimeSpan.Zero));
    }

    [Fact]
    public async Task Only_a_hash_that_began_after_the_request_is_a_proof()
    {
        Assert.Equal(ProofStage.Working, await CheckAsync(CopyState.Good, hashedAfterSeconds: -2));
        Assert.Equal(ProofStage.Working, await CheckAsync(CopyState.Good, hashedAfterSeconds: -1));
        Assert.Equal(ProofStage.Proven, await CheckAsync(CopyState.Good, hashedAfterSeconds: 0));
        Assert.Equal(1, _holder.Starts);
    }

    [Fact]
    public async Task A_holder_of_release_2_1_proves_its_copy_with_any_new_hash()
    {
        _holder.Response.QueuedUnixMillis = 0;
        await CheckAsync(CopyState.Good, hashedAfterSeconds: -2);

        Assert.Equal(ProofStage.Working, await CheckAsync(CopyState.Good, hashedAfterSeconds: -2));
        Assert.Equal(ProofStage.Proven, await CheckAsync(CopyState.Good, hashedAfterSeconds: 1));
    }

    [Fact]
    public async Task A_check_that_ends_without_a_result_is_requested_again()
    {
        _holder.Response.Remaining = 0;

        for (var round = 0; round < 3; round++)
            Assert.Equal(ProofStage.Working, await CheckAsync(CopyState.Good, hashedAfterSeconds: -2));

        Assert.Equal(2, _holder.Starts);
    }

    [Fact]
    public async Task Damage_counts_only_when_it_is_found_again()
    {
        _holder.Response.Damaged = 1;
        await CheckAsync(CopyState.Damaged, hashedAfterSeconds: -2);

        Assert.Equal(ProofStage.Working, await CheckAsync(CopyState.Damaged, hashedAfterSeconds: -2));
        Assert.Equal(ProofStage.Healing, await CheckAsync(CopyState.Damaged, hashedAfterSeconds: 1));
        _holder.Response.Remaining = 0;
        Assert.Equal(ProofStage.Damaged, await CheckAsync(CopyState.Damaged, hashedAfterSeconds: 2));
    }

    private static Dictionary<PeerId, CopyProof> Parse(string stages) =>
        stages.Split(' ').Index().ToDictionary(each => TestPeer.Id(each.Index), each => new CopyProof(Enum.Parse<ProofStage>(each.Item)));

    private async Task<ProofStage> CheckAsync(CopyState state, int hashedAfterSeconds)
    {
        var copy = new PeerCopy(TestPeer.Self, state) { CheckedAt = Now.AddSeconds(hashedAfterSeconds) };
        _proof = await new CopyProver(_holder).CheckAsync(copy, TestPeer.Cid(1), sources: null, _proof, default);
        return _proof.Stage;
    }

    private sealed class FakeScrubs : FakePeerCalls
    {
        public V1.ScrubResponse Response { get; } = new() { Copies = 1, Remaining = 1, QueuedUnixMillis = Now.ToUnixTimeMilliseconds() };

        public int Starts { get; private set; }

        public PeerError? Error { get; set; }

        public override Task<PeerResult<TResponse>> CallAsync<TRequest, TResponse>(
            PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken)
        {
            Starts += request is V1.ScrubRequest { Start: true } ? 1 : 0;
            return Task.FromResult(Error is null ? new PeerResult<TResponse>((TResponse)(object)Response) : new(Error));
        }
    }
}
