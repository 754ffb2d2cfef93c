using System.Text;
using Cluster.Pinset.RaftStore;

namespace Cluster.Fuzzing.PinStateTargets;

/// <summary>The identity that Raft peers send each other.</summary>
public static class RaftIdentityTarget
{
    /// <summary>Checks that an accepted identity survives a round trip.</summary>
    public static void Fuzz(ReadOnlySpan<byte> input)
    {
        if (RaftIdentity.Parse(Encoding.UTF8.GetString(input)) is { } identity && RaftIdentity.Parse(identity.Format()) != identity)
            throw new FuzzException("the identity changed in a round trip");
    }
}
