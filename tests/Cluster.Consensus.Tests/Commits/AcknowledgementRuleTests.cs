using Cluster.Consensus.Commits;
using Cluster.Contracts.V1;
using Google.Protobuf;

namespace Cluster.Consensus.Tests.Commits;

/// <summary>Each letter is a peer. The upload was submitted for the peers a and b, with a minimum of two copies.</summary>
public sealed class AcknowledgementRuleTests
{
    [Theory]
    [InlineData("ab", "", "ab", false, false)]
    [InlineData("ab", "", "abc", false, false)]
    [InlineData("ab", "", "ac", true, true)]
    [InlineData("ab", "", "a", true, true)]
    [InlineData("a", "b", "ab", true, false)]
    [InlineData("a", "", "ac", true, true)]
    public void Only_destinations_that_the_record_names_count(string pinned, string stored, string holders, bool pins, bool hashes) =>
        Assert.Equal((pins, hashes), Decide(Send(pinned, stored), Record(holders)));

    [Theory]
    [InlineData(PinType.Shard, true)]
    [InlineData(PinType.Data, false)]
    public void A_shard_needs_recorded_holders_but_a_part_of_a_split_DAG_does_not(PinType type, bool waits)
    {
        var sent = Send("a", "b") with { Promise = CopyPromise.Create(2, isLocal: false, isWhole: false, requiresMinimum: true) };
        sent.Pin.Type = type;
        Assert.Equal((false, false), Decide(sent, Record("ab")));
        Assert.Equal((waits, false), Decide(sent, Record("ac")));
    }

    [Fact]
    public void A_restore_promises_the_minimum_of_its_record() =>
        Assert.Equal((true, true), Decide(Send("ab") with { PromisesRecordedMinimum = true }, Record("abc", minimum: 3)));

    [Fact]
    public void A_delta_always_needs_hashes() => Assert.Equal((false, true), Decide(Send("ab") with { IsDelta = true }, Record("ab")));

    [Fact]
    public void A_local_add_a_pin_on_all_peers_and_an_unpinned_root_wait_for_nothing()
    {
        var local = Send("c") with { Promise = CopyPromise.Create(2, isLocal: true, isWhole: true, requiresMinimum: true) };
        Assert.Equal((false, false), Decide(local, Record("ab")));
        Assert.Equal((false, false), Decide(Send("ab"), Record("", minimum: -1)));
        Assert.Equal((false, false), Decide(Send("ab"), null));
    }

    [Theory]
    [InlineData(2, false)]
    [InlineData(2, true)]
    [InlineData(-1, false)]
    [InlineData(-1, true)]
    public void A_peer_that_is_being_drained_never_counts(int minimum, bool isLocal)
    {
        var promise = CopyPromise.Create(minimum, isLocal, isWhole: true, requiresMinimum: true);
        var sent = Send(isLocal || minimum < 0 ? "a" : "ab") with { Promise = promise };
        var record = Record(minimum < 0 ? "" : "ab", minimum);
        Assert.False(AcknowledgementRule.Decide(sent, record, Parse("c")).AwaitsPins);
        var terms = AcknowledgementRule.Decide(sent, record, Parse("a"));
        Assert.True(terms.AwaitsPins);
        Assert.Equal(Parse("b"), terms.Holders);
    }

    [Theory]
    [InlineData("ab", "", true, "ab", false)]
    [InlineData("ab", "c", true, "abc", false)]
    [InlineData("a", "", true, "a", false)]
    [InlineData("ad", "", true, "a", false)]
    [InlineData("a", "c", true, "ac", true)]
    [InlineData("a", "c", false, "a", false)]
    public void A_dropped_peer_makes_the_second_copy_if_no_receiver_does(
        string pinned, string dropped, bool isWhole, string candidates, bool awaitsHashes)
    {
        var goal = CopyPromise.Create(-1, isLocal: false, isWhole, requiresMinimum: true, new() { Candidates = { Parse("abc") } });
        var sent = new SentRoot(Record("abcd", -1), goal, Parse(pinned), []) { Dropped = Parse(dropped) };

        var terms = AcknowledgementRule.Decide(sent, Record("", -1), draining: []);

        Assert.Equal(Parse(candidates), terms.Candidates);
        Assert.Equal((1, false, awaitsHashes), (terms.Required, terms.AwaitsPins, terms.AwaitsHashes));
    }

    private static ByteString[] Parse(string peers) => [.. peers.Select(letter => ByteString.CopyFrom((byte)letter))];

    private static Pin Record(string holders, int minimum = 2) =>
        new() { Type = PinType.Data, MaxDepth = -1, Allocations = { Parse(holders) }, Options = new() { ReplicationFactorMin = minimum } };

    private static SentRoot Send(string pinned, string stored = "") =>
        new(Record("ab"), CopyPromise.Create(2, isLocal: false, isWhole: true, requiresMinimum: true), Parse(pinned), Parse(stored));

    private static (bool Pins, bool Hashes) Decide(SentRoot sent, Pin? recorded)
    {
        var terms = AcknowledgementRule.Decide(sent, recorded, draining: []);
        return (terms.AwaitsPins, terms.AwaitsHashes);
    }
}
