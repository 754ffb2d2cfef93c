using System.Globalization;
using System.Text;

namespace Cluster.Consensus.Events;

/// <summary>What <see cref="CopyObserver"/> stores about a pin that is below its minimum.</summary>
/// <param name="Phase">The last thing that events have said.</param>
/// <param name="Writers">
/// The owners who have written a pin that had its copies, and who alone hear when it has them again. An empty name stands for the
/// administrators. Without any, the event is for all readers.
/// </param>
internal sealed record CopyRow(CopyPhase Phase, IReadOnlyList<string> Writers)
{
    /// <summary>The state of a pin without a row.</summary>
    public static CopyRow Replicated { get; } = new(CopyPhase.Replicated, []);

    /// <summary>Whether all readers wait for the next event.</summary>
    public bool ConcernsAll => Phase != CopyPhase.Replicated && Writers.Count == 0;

    /// <summary>The time of the event of a fault, in ticks; 0 if there is none, or if it is not known.</summary>
    public long FaultTicks { get; init; }

    /// <summary>Reads the phase, the time of a fault in decimal, and the names that follow it, each with a line feed in front.</summary>
    public static CopyRow Parse(ReadOnlySpan<byte> row)
    {
        var lines = Encoding.UTF8.GetString(row[1..]).Split('\n');
        return new((CopyPhase)row[0], lines[1..]) { FaultTicks = lines[0] is "" ? 0 : long.Parse(lines[0], CultureInfo.InvariantCulture) };
    }

    public byte[] ToBytes() =>
        [(byte)Phase, .. Encoding.UTF8.GetBytes(string.Join('\n', Writers.Prepend(FaultTicks.ToString(CultureInfo.InvariantCulture))))];
}
