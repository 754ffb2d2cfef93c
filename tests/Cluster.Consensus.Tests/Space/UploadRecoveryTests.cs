using Cluster.Consensus.Replication;
using Cluster.Consensus.Space;
using Cluster.Consensus.Tests.Users;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset.Claims;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.TestPeer;
using static Cluster.Consensus.Tests.Users.UserActions;

namespace Cluster.Consensus.Tests.Space;

/// <summary>Content 1 arrives from peer 9, which is drained an hour later.</summary>
public sealed class UploadRecoveryTests : IAsyncLifetime
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly TestPeer _peer = new(
        wrap: static inner => new PeerRpc.FakePeersetConsensus(inner, Self) { Kinds = OperationKinds.Current.Understood });

    private Pin? Claim => _peer.State.Find(Cid(1)) is { } pin ? ClaimRule.GetOwn(pin) : null;

    public async ValueTask InitializeAsync() => await _peer.ForceAsync(Alice.ToPin());

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Fact]
    public async Task An_upload_without_a_record_is_pinned_under_the_name_of_its_sender()
    {
        await RecoverAsync(_peer.Clock.GetUtcNow());
        Assert.StartsWith($"recovered upload from {Id(9)} at 20", Claim?.Options.Name, StringComparison.Ordinal);
        Assert.Equal((PinType.Data, PinDepth.Recursive), (Claim!.Type, Claim.MaxDepth));
    }

    [Fact]
    public async Task An_upload_whose_placement_rule_is_lost_stays_on_the_peer_that_has_received_it()
    {
        _peer.HaveFreeSpace(0, 1, 2);
        await RecoverAsync(_peer.Clock.GetUtcNow(), Contracts.V1.UploadKind.Ruled);
        Assert.Equal([Self], Claim!.Allocations);
        Assert.Equal(new(1, 1), Claim.Options.Replication);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task An_upload_whose_record_has_arrived_keeps_its_expiry_owner_and_unpin(bool isOfUser, bool isUnpinned)
    {
        var arrival = _peer.Clock.GetUtcNow();
        await PinAsync(isOfUser);
        if (isUnpinned)
            await UnpinAsync(isOfUser);
        var sequence = _peer.State.Totals.Sequence;

        await RecoverAsync(arrival);

        Assert.Equal(sequence, _peer.State.Totals.Sequence);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task An_earlier_claim_on_the_same_content_does_not_stand_in_for_the_upload(bool isOfUser, bool isUnpinned)
    {
        await PinAsync(isOfUser);
        _peer.Clock.Advance(Hour);
        if (isUnpinned)
            await UnpinAsync(isOfUser);

        await RecoverAsync(_peer.Clock.GetUtcNow());

        Assert.True(Claim is { Options.HasExpiry: false, MaxDepth: PinDepth.Recursive });
    }

    private async Task PinAsync(bool isOfUser)
    {
        if (isOfUser)
            await Alice.PinAsync(_peer, 1);
        else
            await _peer.PinAsync(Request(1, new() { ExpireAt = GoTime.FromDateTimeOffset(_peer.Clock.GetUtcNow() + (24 * Hour)) }));
    }

    private async Task UnpinAsync(bool isOfUser)
    {
        if (isOfUser)
            await Alice.UnpinAsync(_peer, 1);
        else
            await _peer.UnpinAsync(1);
    }

    private async Task RecoverAsync(DateTimeOffset arrival, Contracts.V1.UploadKind kind = default)
    {
        _peer.Clock.Advance(Hour);
        var request = new Contracts.V1.RecoverUploadsRequest { Sender = Id(9).ToByteString() };
        request.Uploads.Add([new() { Root = Cid(1).ToByteString(), ArrivalUnixMillis = arrival.ToUnixTimeMilliseconds(), Kind = kind }]);
        Assert.Empty((await _peer.Get<UploadRecoverer>().RecoverAsync(request, default)).Unsettled);
    }
}
