using Cluster.Model;
using Cluster.Web.Checks;

namespace Cluster.Ctl.Commands;

/// <summary>Finds the rules for other hosts in the project around a built site. The peer sees only the files that are published.</summary>
internal static class ProjectRules
{
    /// <summary>Generators build into directories as deep as <c>docs/.vitepress/dist</c>.</summary>
    private const int MaxLevels = 3;

    /// <summary>Returns a warning for each such file above a directory, up to the top of its Git repository.</summary>
    public static IEnumerable<string> FindWarnings(string site)
    {
        var directory = new DirectoryInfo(site);
        for (var level = 0; level < MaxLevels && !Path.Exists(Path.Join(directory.FullName, ".git")) && directory.Parent is { } up; level++)
        {
            directory = up;
            foreach (var path in ForeignRules.FileNames.Select(name => Path.Join(up.FullName, name)))
            {
                if (FileStatus.Read(path, followLinks: true) is ({ Kind: FileKind.Regular }, null) && Judge(path) is { } warning)
                    yield return $"{path}: {warning}";
            }
        }
    }

    private static string? Judge(string path)
    {
        try
        {
            using var reader = new BinaryReader(File.OpenRead(path));
            return ForeignRules.HasRules(reader.ReadBytes(ForeignRules.MaxBytes)) ? ForeignRules.Warning : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return $"it was not searched for rules, which would have no effect here: {ErrorText.Cause(error)}";
        }
    }
}
