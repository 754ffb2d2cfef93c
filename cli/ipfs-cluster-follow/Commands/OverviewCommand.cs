using Cluster.CommandLine;
using Cluster.Hosting.Configuration;

namespace Cluster.Follow.Commands;

/// <summary>Lists the configured followers. Runs when no cluster is named.</summary>
internal static class OverviewCommand
{
    public static async Task<int> RunAsync(Invocation invocation, string folder, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        string[] names;
        try
        {
            if (File.Exists(folder))
                return await invocation.FailAsync($"readdirent {folder}: not a directory\nreading {folder}");
            names = Directory.Exists(folder)
                ? [.. Directory.EnumerateDirectories(folder).Where(static path => File.Exists(new ConfigurationFolder(path).Configuration)).Select(static path => Path.GetFileName(path)!).Order(StringComparer.Ordinal)]
                : [];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return await invocation.FailAsync($"{ConfigurationFile.Reason(folder, error)}\nreading {folder}");
        }

        if (names.Length == 0)
        {
            await invocation.Output.PrintAsync(FollowApplication.Text("no-clusters"));
            return 0;
        }

        await invocation.Output.PrintAsync($"Configurations found for {names.Length} follower peers. For info and help, try running:\n\n");
        foreach (var name in names)
            await invocation.Output.PrintAsync($"{FollowApplication.Name} \"{name}\"\n");
        await invocation.Output.PrintAsync($"\nTip: \"{FollowApplication.Name} --help\" for help and examples.\n");
        return 0;
    }
}
