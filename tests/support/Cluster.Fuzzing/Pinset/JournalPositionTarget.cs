using System.Text;
using Cluster.Pinset.Journal;

namespace Cluster.Fuzzing.PinStateTargets;

/// <summary>The cursors of events, which clients send back.</summary>
public static class JournalPositionTarget
{
    /// <summary>Checks that a position has one text, apart from the case.</summary>
    public static void Fuzz(ReadOnlySpan<byte> input)
    {
        var text = Encoding.UTF8.GetString(input);
        if (JournalPosition.TryParse(text, out var position) && !text.Equals(position.ToString(), StringComparison.OrdinalIgnoreCase))
            throw new FuzzException("the cursor changed in a round trip");
    }
}
