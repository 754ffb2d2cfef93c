using System.Globalization;

namespace Cluster.Pinset.RaftStore;

/// <summary>The facts about one applied entry by which two members can tell that their logs have forked at or before it.</summary>
/// <param name="Index">The index of the entry.</param>
/// <param name="Term">Its term; null if the log no longer has the entry.</param>
/// <param name="Mark">The result of <see cref="RaftTermMarks.GetAt"/>.</param>
public sealed record RaftLogPoint(long Index, ulong? Term, ulong? Mark)
{
    /// <summary>Reads what <see cref="Format"/> wrote; null if it is something else. Ignores fields that later versions append.</summary>
    public static RaftLogPoint? Parse(string text) =>
        text.Split(':') is [var index, var term, var mark, ..]
        && long.TryParse(index, NumberStyles.None, CultureInfo.InvariantCulture, out var parsedIndex)
        && TryParse(term, out var parsedTerm)
        && TryParse(mark, out var parsedMark)
            ? new RaftLogPoint(parsedIndex, parsedTerm, parsedMark)
            : null;

    /// <summary>Returns the form that peers send each other.</summary>
    public string Format() => string.Create(CultureInfo.InvariantCulture, $"{Index}:{Term}:{Mark}");

    /// <summary>Returns whether two points have the same index and cannot be of the same log. What is unknown fits everything.</summary>
    public bool ConflictsWith(RaftLogPoint other) => Index == other.Index && (Differ(Term, other.Term) || Differ(Mark, other.Mark));

    private static bool Differ(ulong? first, ulong? second) => first is not null && second is not null && first != second;

    private static bool TryParse(string text, out ulong? value)
    {
        value = ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
        return value is not null || text.Length == 0;
    }
}
