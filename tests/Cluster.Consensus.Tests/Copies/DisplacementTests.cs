using Cluster.Consensus.Copies;
using Cluster.Consensus.PeerCalls;
using static Cluster.Consensus.Tests.TestPeer;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Copies;

public sealed class DisplacementTests
{
    [Theory]
    [InlineData("", false)]
    [InlineData("yes", true)]
    [InlineData("no", false)]
    [InlineData("no yes", true)]
    [InlineData("silent yes", true)]
    [InlineData("incomplete", false)]
    [InlineData("older older", true)]
    [InlineData("older no", false)]
    [InlineData("silent older", false)]
    public void A_ping_replaces_a_confirmation_only_if_all_publishers_are_older(string answers, bool isConfirmed)
    {
        var results = answers.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select((answer, peer) => (Id(peer), Respond(answer)));
        var verdict = Assert.Single(PublisherRule.Judge(1, [.. results]));
        Assert.Equal((isConfirmed, isConfirmed), (verdict.Confirmed, verdict.Reason.Length == 0));

        static PeerResult<V1.ConfirmDisplacedResponse> Respond(string answer) => answer switch
        {
            "older" => new(new PeerError(PeerFailure.Unsupported, "it lacks the protocol")),
            "silent" => new(PeerError.TimedOut),
            "incomplete" => new(new V1.ConfirmDisplacedResponse()),
            _ => new(new V1.ConfirmDisplacedResponse { Confirmations = { new V1.Confirmation { Confirmed = answer == "yes" } } }),
        };
    }

    [Fact]
    public void An_eager_peer_waits_and_is_then_rejected_while_another_gets_its_turn()
    {
        var pacer = new ConfirmationPacer();
        Assert.Equal([0, 4, null], Enumerable.Range(0, 3).Select(_ => Reserve(pacer, 1, 0)));
        Assert.Equal(2, Reserve(pacer, 2, 0));
        Assert.Equal(0, Reserve(pacer, 1, 8));
    }

    [Fact]
    public void New_identities_get_no_more_than_the_limit_for_all_peers()
    {
        var pacer = new ConfirmationPacer();
        Assert.Equal(6, Enumerable.Range(0, 20).Count(peer => Reserve(pacer, peer, 0) is not null));
    }

    private static int? Reserve(ConfirmationPacer pacer, int peer, int second) =>
        pacer.Reserve(Id(peer), 256, TimeSpan.FromSeconds(second)) is { } delay ? (int)Math.Round(delay.TotalSeconds) : null;
}
