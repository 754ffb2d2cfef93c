using System.Globalization;
using Cluster.Model.PinningService;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>The facts that indicate how long an earlier content will be kept.</summary>
/// <param name="Date">The time at which it was made.</param>
/// <param name="IsSpared">Whether no limit of a folder ends it.</param>
internal readonly record struct AncestorLife(DateTimeOffset Date, bool IsSpared);

/// <summary>
/// Chooses the ancestors that a lineage has room for. A content costs its whole size once all of them have gone, so a monthly version must
/// name the one before it, however many daily versions lie between the two. No I/O of its own.
/// </summary>
internal static class AncestorRule
{
    /// <summary>The ancestors that are recorded for each reason to outlast others.</summary>
    private const int PerReason = 2;

    // The calendar rules of folders keep the newest version of each of these periods, in UTC.
    private static readonly Func<DateTime, int>[] Periods =
    [
        static date => DateOnly.FromDateTime(date).DayNumber,
        static date => (ISOWeek.GetYear(date) * 100) + ISOWeek.GetWeekOfYear(date),
        static date => (date.Year * 100) + date.Month,
    ];

    /// <summary>Returns at most <see cref="Lineage.MaxAncestors"/> of some ancestors, in their order.</summary>
    /// <param name="ancestors">The kept ancestors, the nearest first.</param>
    /// <param name="getLife">Returns the facts about one of them.</param>
    public static IReadOnlyList<Ancestor> Choose(IReadOnlyList<Ancestor> ancestors, Func<Cid, AncestorLife> getLife)
    {
        if (ancestors.Count <= Lineage.MaxAncestors)
            return ancestors;
        var lives = ancestors.Select(ancestor => getLife(ancestor.Cid)).ToArray();
        var all = Enumerable.Range(0, ancestors.Count).ToArray();
        var lastOfPeriods = Periods.SelectMany(period => all.Where(index => index > 0 && EndsPeriod(period, index)).Take(PerReason));
        var spared = all.Where(index => lives[index].IsSpared).Take(PerReason);

        // The oldest is the last resort, because its owner may spare any version later.
        var chosen = lastOfPeriods.Concat(spared).Append(all[^1]).Concat(all).Distinct().Take(Lineage.MaxAncestors);
        return [.. chosen.Order().Select(index => ancestors[index])];

        bool EndsPeriod(Func<DateTime, int> period, int index) =>
            period(lives[index].Date.UtcDateTime) != period(lives[index - 1].Date.UtcDateTime);
    }
}
