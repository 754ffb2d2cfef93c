using System.Globalization;

namespace Cluster.Gateway.Content.Reading;

/// <summary>The values of the parameter <c>dag-scope</c>.</summary>
internal enum DagScope
{
    Block,
    Entity,
    All,
}

/// <summary>The blocks that a request for a CAR selects at the end of its path.</summary>
/// <param name="Scope">How far the CAR goes below that block.</param>
/// <param name="From">The first byte of a file. A negative number counts from its end.</param>
/// <param name="To">The last byte of a file, in the same way.</param>
internal readonly record struct CarSelection(DagScope Scope, long From = 0, long To = long.MaxValue)
{
    /// <summary>Reads <c>dag-scope</c> and <c>entity-bytes</c>. Kubo rejects invalid values, so here they just select one block.</summary>
    public static CarSelection Parse(string scope, string bytes) => (scope, bytes.Split(':')) switch
    {
        ("all", _) or ("", [""]) => new(DagScope.All),
        ("entity", [""]) => new(DagScope.Entity),
        ("entity" or "", [var from, "*"]) when TryParse(from, out var first) => new(DagScope.Entity, first),
        ("entity" or "", [var from, var to]) when TryParse(from, out var first) && TryParse(to, out var last) =>
            new(DagScope.Entity, first, last),
        _ => new(DagScope.Block),
    };

    private static bool TryParse(string text, out long number) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out number);
}
