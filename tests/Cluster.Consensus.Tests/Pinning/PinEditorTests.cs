using Cluster.Consensus.Pinning;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.TestPeer;
using static Cluster.Consensus.Tests.Users.UserActions;
using Field = Cluster.Contracts.V1.EditPinRequest.Types.Field;

namespace Cluster.Consensus.Tests.Pinning;

public sealed class PinEditorTests : IAsyncLifetime
{
    private readonly TestPeer _peer = new();
    private readonly PinEditor _editor;

    public PinEditorTests() => _editor = new(_peer.Operations);

    private PinOptions Full => Factors(2, 2) with
    {
        Name = "old",
        Metadata = Metadata.From([KeyValuePair.Create("team", "a")]),
        ExpireAt = GoTime.FromUnix(_peer.Clock.Start.AddDays(1).ToUnixTimeSeconds()),
    };

    public async ValueTask InitializeAsync()
    {
        _peer.HaveFreeSpace(0, 1, 2);
        await _peer.ForceAsync(Alice.ToPin());
    }

    public async ValueTask DisposeAsync() => await _peer.DisposeAsync();

    [Fact]
    public async Task A_rename_keeps_all_other_options_and_the_holders_while_they_are_down()
    {
        var before = await _peer.PinAsync(Request(1, Full));
        _peer.HaveFreeSpace(2);

        await EditAsync(PinScope.All, new() { Name = "new" }, Field.Name);

        var after = _peer.State.Find(Cid(1))!;
        Assert.Equal(("new", "a", Full.ExpireAt), (after.Options.Name, after.Options.Metadata!["team"], after.Options.ExpireAt));
        Assert.Equal(before.Options.Replication, after.Options.Replication);
        Assert.Equal(before.Allocations, after.Allocations);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task An_edit_of_single_keys_keeps_the_other_metadata(bool isUser)
    {
        var options = Full with { Metadata = Metadata.From([new("team", "a"), new("year", "2026"), new("draft", "yes")]) };
        if (isUser)
            await Alice.PinAsync(_peer, 1, options);
        else
            await _peer.PinAsync(Request(1, options));
        var edit = Consensus.Pins.PinEdits.Parse(
            new() { Cid = Cid(1).ToString(), SetMetadata = { ["team"] = "b", ["new"] = "" }, RemoveMetadata = { "draft", "absent" } });

        await _editor.EditAsync(isUser ? Alice.GetScope() : PinScope.All, edit, default);

        var metadata = isUser ? Alice.FindRequest(_peer, 1)!.Meta : _peer.State.Find(Cid(1))!.Options.Metadata!;
        Assert.Equal(["new=", "team=b", "year=2026"], metadata.Select(entry => $"{entry.Key}={entry.Value}").Order());
    }

    [Fact]
    public async Task An_edit_keeps_the_time_at_which_the_pin_was_made()
    {
        var made = GoTime.FromUnix(_peer.Clock.Start.AddDays(-1).ToUnixTimeSeconds());
        await _peer.ForceAsync(await _peer.PinAsync(Request(1, Full)) with { Timestamp = made });

        var shown = await EditAsync(PinScope.All, new() { Name = "new" }, Field.Name);

        Assert.All([shown, _peer.State.Find(Cid(1))!], pin => Assert.Equal(made.UnixSeconds, pin.Timestamp.UnixSeconds));
    }

    [Theory]
    [InlineData(-1, -1, Field.ReplicationFactorMin, 2, "2/2")]
    [InlineData(-1, -1, Field.ReplicationFactorMax, 2, "2/2")]
    [InlineData(1, 3, Field.ReplicationFactorMin, 2, "2/3")]
    [InlineData(1, 2, Field.ReplicationFactorMin, 3, "3/3")]
    [InlineData(1, 2, Field.ReplicationFactorMax, 3, "1/3")]
    [InlineData(2, 2, Field.ReplicationFactorMin, -1, "-1/-1")]
    public async Task One_factor_can_be_edited_alone(int min, int max, Field field, int value, string expected)
    {
        await _peer.PinAsync(Request(1, Factors(min, max)));

        await EditAsync(PinScope.All, field == Field.ReplicationFactorMin ? Factors(value, 0) : Factors(0, value), field);

        Assert.Equal(expected, _peer.State.Find(Cid(1))!.Options.Replication.ToString());
    }

    [Fact]
    public async Task Concurrent_edits_all_take_effect_and_higher_factors_get_holders()
    {
        await _peer.PinAsync(Request(1, Full));

        await Task.WhenAll(
            EditAsync(PinScope.All, new(), Field.ExpireAt),
            EditAsync(PinScope.All, Factors(3, 3), Field.ReplicationFactorMin, Field.ReplicationFactorMax),
            EditAsync(PinScope.All, new() { Name = "new" }, Field.Name));

        Assert.True(_peer.State.Find(Cid(1)) is { Options: { Name: "new", HasExpiry: false }, Allocations.Count: 3 });
    }

    [Fact]
    public async Task A_user_edits_its_own_request_and_an_administrator_does_not_take_it_over()
    {
        await AssertFailsAsync(ClusterErrorKind.NotFound, "not part of the pinset", EditAsync(Alice.GetScope(), new(), Field.Name));
        await Alice.PinAsync(_peer, 1, Full);

        await EditAsync(Alice.GetScope(), new() { Name = "new" }, Field.Name);

        var request = Alice.FindRequest(_peer, 1)!;
        Assert.Equal(("new", "a", Full.ExpireAt), (request.Name, request.Meta["team"], request.ExpireAt));
        Assert.Equal(Full.Replication, request.Replication);
        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "only requests", EditAsync(PinScope.All, new(), Field.Name));
    }

    private Task<Pin> EditAsync(PinScope scope, PinOptions options, params Field[] fields) =>
        _editor.EditAsync(scope, new() { Cid = Cid(1).ToByteString(), Options = options.ToMessage(), Fields = { fields } }, default);
}
