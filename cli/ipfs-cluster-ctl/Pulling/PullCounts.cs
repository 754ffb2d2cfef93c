namespace Cluster.Ctl.Pulling;

/// <summary>The files and links that a pull has dealt with. A renamed one counts as new and as removed.</summary>
internal sealed class PullCounts
{
    public long New { get; set; }

    public long Changed { get; set; }

    public long Removed { get; set; }

    /// <summary>The files that the folder no longer has, and that stay because removing was not asked for.</summary>
    public long Surplus { get; set; }
}
