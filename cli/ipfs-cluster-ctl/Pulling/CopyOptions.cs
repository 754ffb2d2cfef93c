using Cluster.Ctl.Ignoring;

namespace Cluster.Ctl.Pulling;

/// <summary>The options of a pull, or of a comparison with a directory.</summary>
internal sealed record CopyOptions
{
    public bool Deletes { get; init; }

    /// <summary>Whether files that were changed or created locally are replaced and removed like any others.</summary>
    public bool Forces { get; init; }

    public bool IsDryRun { get; init; }

    /// <summary>Whether all local files are read, even those whose stamps have not changed.</summary>
    public bool ReadsAll { get; init; }

    /// <summary>Selects the paths that are left alone on both sides.</summary>
    public UploadFilter Filter { get; init; } = new();
}
