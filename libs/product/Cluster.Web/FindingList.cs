namespace Cluster.Web;

/// <summary>Collects the findings of a file or a site. It keeps only the first ones, and prefers errors to warnings.</summary>
public sealed class FindingList
{
    /// <summary>The largest number of findings that are kept.</summary>
    public const int MaxKept = 20;

    private readonly List<Finding> _errors = [];
    private readonly List<Finding> _warnings = [];

    /// <summary>The number of findings, including those that were not kept.</summary>
    public int Count { get; private set; }

    public bool HasErrors => _errors.Count > 0;

    /// <summary>The errors and then the warnings, each in the order in which they were found.</summary>
    public IReadOnlyList<Finding> Kept => [.. _errors.Concat(_warnings).Take(MaxKept)];

    internal void AddError(string file, int line, string text) => Add(new Finding(file, line, IsError: true, text));

    internal void AddWarning(string file, int line, string text) => Add(new Finding(file, line, IsError: false, text));

    internal void AddRange(FindingList other)
    {
        var kept = other.Kept;
        foreach (var finding in kept)
            Add(finding);
        Count += other.Count - kept.Count;
    }

    private void Add(Finding finding)
    {
        Count++;
        var list = finding.IsError ? _errors : _warnings;
        if (list.Count < MaxKept)
            list.Add(finding);
    }
}
