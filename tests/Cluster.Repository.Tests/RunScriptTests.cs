using System.Diagnostics;

namespace Cluster.Repository.Tests;

public sealed class RunScriptTests
{
    private static readonly TimeSpan limit = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData("true", false)]
    [InlineData("touch libs/Old.cs; mkdir libs/obj; echo 1 >libs/obj/Generated.cs; echo 1 >README.md", false)]
    [InlineData("echo 1 >libs/Old.cs", true)]
    [InlineData("touch protos/new.proto", true)]
    [InlineData("rm libs/Old.cs", true)]
    [InlineData("rm -r out", true)]
    public async Task A_run_builds_only_after_a_change_and_then_the_quick_way(string change, bool builds)
    {
        var folder = Directory.CreateTempSubdirectory("run-script-").FullName;
        try
        {
            // The run ends with a failed build, or else at its first mkdir, before it starts a peer.
            var script = $"""
                set -e
                cp -r "$0/run" "$0/scripts" .
                mkdir -p app/bin cli console libs protos services out
                touch Directory.Build.props libs/Old.cs out/ipfs-cluster-service
                printf '#!/bin/sh\necho "options: $*"\nexit 1\n' >build
                chmod +x build
                source scripts/sources.sh
                sum_sources >$built_sources
                {change}
                mkdir() (echo starts; kill $$)
                export -f mkdir
                env -u CLUSTER_OUT ./run
                """;
            using var timeout = new CancellationTokenSource(limit);
            using var run = Process.Start(new ProcessStartInfo("bash", ["-c", script, RepositoryFiles.Root]) { WorkingDirectory = folder, RedirectStandardOutput = true })!;
            Assert.Equal(builds ? "options: --quick" : "starts", (await run.StandardOutput.ReadToEndAsync(timeout.Token)).Trim());
            await run.WaitForExitAsync(timeout.Token);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }
}
