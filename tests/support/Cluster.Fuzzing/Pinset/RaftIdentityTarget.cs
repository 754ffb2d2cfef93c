using System.Text;
using Cluster.Pinset.RaftStore;

namespace Cluster.Fuzzing.PinStateTargets;

/// <summary>The identity and the point of the log that Raft peers send each other.</summary>
public static class RaftIdentityTarget
{
    /// <summary>Checks that an accepted identity or point survives a round trip.</summary>
    public static void Fuzz(ReadOnlySpan<byte> input)
    {
        if (RaftIdentity.Parse(Encoding.UTF8.GetString(input)) is { } identity && RaftIdentity.Parse(identity.Format()) != identity)
            throw new FuzzException("the identity changed in a round trip");
        if (RaftLogPoint.Parse(Encoding.UTF8.GetString(input)) is { } point && RaftLogPoint.Parse(point.Format()) != point)
            throw new FuzzException("the point changed in a round trip");
    }
}
