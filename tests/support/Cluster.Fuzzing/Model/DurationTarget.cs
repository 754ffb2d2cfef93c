using System.Text;
using Cluster.Model;

namespace Cluster.Fuzzing.ModelTargets;

/// <summary>Durations that a person has typed. Days and weeks change the meaning of no text that Go accepts.</summary>
public static class DurationTarget
{
    /// <summary>The target.</summary>
    public static void Fuzz(ReadOnlySpan<byte> input)
    {
        var text = Encoding.UTF8.GetString(input);
        var isAccepted = GoDuration.TryParseWithDays(text, out var duration);
        if (GoDuration.TryParse(text, out var plain, out _))
            Check.That(isAccepted && duration == plain, "a duration of Go has another meaning");
        else
            Check.That(!isAccepted || text.AsSpan().ContainsAny('d', 'w'), "a text without days is accepted only with days");
        if (!isAccepted)
            return;
        Check.That(duration.Nanoseconds >= 0 || text.StartsWith('-'), "a duration has overflowed");
        Check.That(GoDuration.Parse(duration.ToString()) == duration, "a duration reads back as another");
    }
}
