using System.Diagnostics;

namespace Cluster.Repository.Tests;

public sealed class RunScriptTests
{
    private static readonly TimeSpan limit = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData("ipfs-cluster-ctl.dll", "--quick")]
    [InlineData("ipfs-cluster-ctl", "")]
    [InlineData("no-build", "--quick")]
    public async Task A_run_keeps_the_kind_of_the_last_build(string program, string options)
    {
        var folder = Directory.CreateTempSubdirectory("run-script-").FullName;
        try
        {
            Directory.CreateDirectory(Path.Combine(folder, "out"));
            await File.WriteAllTextAsync(Path.Combine(folder, "out", program), "");
            File.Copy(Path.Combine(RepositoryFiles.Root, "run"), Path.Combine(folder, "run"));
            // The run ends with a failed build.
            await File.WriteAllTextAsync(Path.Combine(folder, "build"), "#!/bin/sh\necho \"options: $*\"\nexit 1\n");
            File.SetUnixFileMode(Path.Combine(folder, "build"), UnixFileMode.UserRead | UnixFileMode.UserExecute);

            using var timeout = new CancellationTokenSource(limit);
            using var run = Process.Start(new ProcessStartInfo("env", ["-u", "CLUSTER_OUT", "bash", Path.Combine(folder, "run")]) { RedirectStandardOutput = true })!;
            Assert.Equal($"options: {options}\n", await run.StandardOutput.ReadToEndAsync(timeout.Token));
            await run.WaitForExitAsync(timeout.Token);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }
}
