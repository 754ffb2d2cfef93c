namespace Cluster.Ctl.Pushing;

/// <summary>A local path that a version does not have as it is now.</summary>
/// <param name="Path">The path below the pushed directory.</param>
/// <param name="Reason">The reason, beginning with a small letter.</param>
/// <param name="KeepsEarlier">Whether the version has the entry of the one before it, instead of none.</param>
internal sealed record PathProblem(string Path, string Reason, bool KeepsEarlier = false)
{
    public static PathProblem CreateVanished(string path) => new(path, "it has vanished");
}
