using System.Diagnostics;
using System.Text;

namespace Cluster.EndToEnd.Tests;

/// <summary>The published executables, and starting them.</summary>
internal static class PublishedPrograms
{
    public static string Repository { get; } = RepositoryPaths.Root;

    /// <summary>The output folder of <c>./build</c>, or the folder in <c>CLUSTER_OUT</c>.</summary>
    public static string Out { get; } = RepositoryPaths.Programs;

    public static string Service => Existing("ipfs-cluster-service");

    public static string Ctl => Existing("ipfs-cluster-ctl");

    public static string Follow => Existing("ipfs-cluster-follow");

    /// <summary>
    /// Variables that hide the system's root certificates. Parsing them takes over a third of the start of consensus, and no peer of a
    /// test contacts a public host.
    /// </summary>
    public static IReadOnlyDictionary<string, string> NoRootCertificates { get; } =
        new Dictionary<string, string> { ["SSL_CERT_FILE"] = "/dev/null", ["SSL_CERT_DIR"] = "/nonexistent" };

    public static Process Start(string program, IEnumerable<string> arguments, Action<string> output, Action<string> error, string? folder = null, IReadOnlyDictionary<string, string>? variables = null)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            RedirectStandardInput = true,
            WorkingDirectory = folder ?? Repository,
        };
        start.Environment["TZ"] = "UTC";
        foreach (var (name, value) in variables ?? new Dictionary<string, string>())
            start.Environment[name] = value;
        var process = new Process { StartInfo = start };
        process.OutputDataReceived += (_, line) => { if (line.Data is not null) output(line.Data); };
        process.ErrorDataReceived += (_, line) => { if (line.Data is not null) error(line.Data); };
        process.Start();
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return process;
    }

    /// <summary>Runs a program to its end, at most ten minutes: one may have to download.</summary>
    public static async Task<(int ExitCode, string Output)> RunAsync(
        string program, IEnumerable<string> arguments, string? folder = null, IReadOnlyDictionary<string, string>? variables = null)
    {
        var text = new StringBuilder();
        void Take(string line)
        {
            lock (text) text.AppendLine(line);
        }
        using var process = Start(program, arguments, Take, Take, folder, variables);
        process.StandardInput.Close();
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(10));
        try
        {
            await process.WaitForExitAsync(deadline.Token);
        }
        catch (OperationCanceledException)
        {
            // Left running, the program would slow down the tests that follow.
            process.Kill(entireProcessTree: true);
            lock (text) throw new TimeoutException($"{program} did not end within ten minutes. It printed:\n{text}");
        }
        lock (text) return (process.ExitCode, text.ToString());
    }

    private static string Existing(string name)
    {
        var path = Path.Combine(Out, name);
        Assert.True(File.Exists(path), $"{path} is missing: run ./build first.");
        return path;
    }
}
