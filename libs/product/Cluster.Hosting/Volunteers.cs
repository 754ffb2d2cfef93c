using System.Globalization;

namespace Cluster.Hosting;

/// <summary>The names on which the programs agree for a volunteer, which is a follower with a budget of bytes.</summary>
public static class Volunteers
{
    /// <summary>The tag under which a volunteer publishes its budget.</summary>
    public const string Tag = "volunteer";

    /// <summary>The variable in which the supervisor passes the budget to the services. No fetched configuration can set it.</summary>
    public const string BudgetVariable = "CLUSTER_SUPERVISED_BUDGET";

    /// <summary>The file in the configuration directory in which the tracker describes its share.</summary>
    public const string ShareFileName = "share";

    public const long MinBudget = 10_000_000;

    /// <summary>Returns the bytes of a budget; null if the text is none, such as an operator's own tag <c>volunteer=yes</c>.</summary>
    public static long? ParseBudget(string? text) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out var bytes) && bytes >= MinBudget ? bytes : null;
}
