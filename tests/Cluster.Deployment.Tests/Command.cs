using System.Diagnostics;
using System.Text;
using Cluster.Testing.LocalIpfs;

namespace Cluster.Deployment.Tests;

/// <summary>Runs programs as a user would in the folder of the repository.</summary>
internal static class Command
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);

    /// <summary>The output folder of <c>./build</c>, or the folder in <c>CLUSTER_OUT</c>.</summary>
    public static string Programs { get; } = RepositoryPaths.Programs;

    /// <summary>Runs a program to its end and returns its standard output. Any exit code but 0 fails the test with all that was printed.</summary>
    public static async Task<string> RunAsync(string program, IEnumerable<string> arguments, IReadOnlyDictionary<string, string>? variables = null)
    {
        var (code, output, error) = await TryRunAsync(program, arguments, variables);
        Assert.True(code == 0, $"{program} {string.Join(' ', arguments)} ended with {code}:\n{output}{error}");
        return output;
    }

    /// <summary>Runs a program to its end.</summary>
    public static async Task<(int ExitCode, string Output, string Error)> TryRunAsync(
        string program, IEnumerable<string> arguments, IReadOnlyDictionary<string, string>? variables = null, TimeSpan? timeout = null)
    {
        // Scripts of the repository are named relative to it, other programs are in the path.
        var path = program.Contains('/', StringComparison.Ordinal) ? Path.Combine(RepositoryPaths.Root, program) : program;
        var start = new ProcessStartInfo(path, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = Encoding.UTF8,
            WorkingDirectory = RepositoryPaths.Root,
        };
        foreach (var (name, value) in variables ?? new Dictionary<string, string>())
            start.Environment[name] = value;
        using var process = Process.Start(start)!;
        process.StandardInput.Close();
        using var limit = new CancellationTokenSource(timeout ?? Limit);
        try
        {
            var error = process.StandardError.ReadToEndAsync(limit.Token);
            var output = await process.StandardOutput.ReadToEndAsync(limit.Token);
            await process.WaitForExitAsync(limit.Token);
            return (process.ExitCode, output, await error);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            throw new TimeoutException($"{program} {string.Join(' ', arguments)} did not end within {timeout ?? Limit}");
        }
    }
}
