using System.Diagnostics;

namespace Cluster.Testing.LocalIpfs;

/// <summary>Kubo's command <c>ipfs</c>: from the <c>PATH</c>, or from the programs that <c>./test</c> installs.</summary>
public static class KuboCommand
{
    private static readonly string? executable = Environment.GetEnvironmentVariable("PATH")!.Split(':')
        .Append(Path.Combine(RepositoryPaths.Root, ".programs", "bin"))
        .Select(folder => Path.Combine(folder, "ipfs"))
        .FirstOrDefault(File.Exists);

    /// <summary>Whether Kubo is installed.</summary>
    public static bool IsInstalled => executable is not null;

    /// <summary>The executable's path; throws if Kubo is not installed.</summary>
    public static string Executable => executable ?? throw new InvalidOperationException("Kubo's command ipfs is not installed");

    /// <summary>Runs the command with a repository and returns its exit code and output.</summary>
    /// <param name="input">Standard input.</param>
    public static async Task<KuboCommandResult> RunAsync(string repository, IEnumerable<string> arguments, string input = "", CancellationToken cancellationToken = default)
    {
        var start = new ProcessStartInfo(Executable, arguments) { RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true };
        Configure(start, repository);
        using var process = Process.Start(start) ?? throw new InvalidOperationException("ipfs did not start");
        try
        {
            var output = process.StandardOutput.ReadToEndAsync(cancellationToken);
            var errors = process.StandardError.ReadToEndAsync(cancellationToken);
            await process.StandardInput.WriteAsync(input.AsMemory(), cancellationToken);
            process.StandardInput.Close();
            await process.WaitForExitAsync(cancellationToken);
            return new(process.ExitCode, await output, await errors);
        }
        catch
        {
            process.Kill();
            throw;
        }
    }

    /// <summary>Sets the variables that name the repository and turn telemetry off.</summary>
    internal static void Configure(ProcessStartInfo start, string repository)
    {
        start.Environment["IPFS_PATH"] = repository;
        start.Environment["IPFS_TELEMETRY"] = "off";
    }
}

/// <summary>Result of a command.</summary>
public sealed record KuboCommandResult(int ExitCode, string Output, string Errors);
