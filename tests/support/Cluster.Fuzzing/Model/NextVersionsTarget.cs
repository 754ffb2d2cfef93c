using System.Text;
using Cluster.Model.PinningService;

namespace Cluster.Fuzzing.ModelTargets;

/// <summary>The next versions in a request: any text is accepted, and reads back as it was written.</summary>
public static class NextVersionsTarget
{
    /// <summary>The target.</summary>
    public static void Fuzz(ReadOnlySpan<byte> input)
    {
        var versions = NextVersions.Parse(Encoding.UTF8.GetString(input));
        Check.That(versions.List().All(static cid => cid.IsDefined), "a next version is no CID");
        Check.That(NextVersions.Parse(versions.ToString()) == versions, "the next versions read back as others");
    }
}
