using System.Text;
using Cluster.Fuzzing;
using Cluster.Fuzzing.PinStateTargets;
using Cluster.Pinset.RaftStore;

namespace Cluster.Pinset.Tests;

public sealed class RaftIdentityTests
{
    /// <summary>The fields are: ID, whether it is original, hash of the import, whether there are changes.</summary>
    [Theory]
    [InlineData("a,1,0,1", "b,1,0,1", true)]
    [InlineData("a,1,c,1", "b,1,c,1", true)]
    [InlineData("a,1,0,0", "0,0,0,1", true)]
    [InlineData("a,1,0,1", "0,0,c,0", true)]
    [InlineData("0,0,0,1", "0,0,c,0", true)]
    [InlineData("0,0,d,0", "0,0,c,0", true)]
    [InlineData("a,1,0,1", "a,1,0,0", false)]
    [InlineData("a,0,0,1", "0,0,0,1", false)]
    [InlineData("a,1,c,1", "0,0,c,0", false)]
    [InlineData("a,1,c,1", "0,0,0,0", false)]
    public void Identities_conflict_unless_one_log_leads_to_both(string first, string second, bool conflict)
    {
        var one = RaftIdentity.Parse(first)!;
        var other = RaftIdentity.Parse(second)!;
        Assert.Equal((conflict, conflict), (one.ConflictsWith(other), other.ConflictsWith(one)));
    }

    [Fact]
    public void A_point_of_the_log_is_read_as_written()
    {
        var random = new Random(1);
        for (var i = 0; i < 200; i++)
        {
            var point = new RaftLogPoint(random.NextInt64(), i % 2 == 0 ? null : (ulong)i, i % 3 == 0 ? null : ~(ulong)random.NextInt64());
            Assert.Equal(point, RaftLogPoint.Parse(point.Format()));
            Assert.False(point.ConflictsWith(new RaftLogPoint(point.Index, null, null)));
            FuzzRunner.Run(RaftIdentityTarget.Fuzz, [Encoding.UTF8.GetBytes(point.Format())], iterations: 100, seed: i);
        }
    }

    [Fact]
    public void An_identity_is_read_as_written_and_rejected_when_cut_off()
    {
        var random = new Random(1);
        for (var i = 0; i < 200; i++)
        {
            var identity = new RaftIdentity(~(ulong)random.NextInt64(), i % 2 == 0, (ulong)random.NextInt64(), i % 3 == 0);
            var text = identity.Format();
            Assert.Equal(identity, RaftIdentity.Parse(text));
            Assert.Null(RaftIdentity.Parse(text[..random.Next(text.Length)]));
            FuzzRunner.Run(RaftIdentityTarget.Fuzz, [Encoding.UTF8.GetBytes(text)], iterations: 100, seed: i);
        }
    }
}
