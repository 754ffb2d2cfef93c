using System.Diagnostics;

namespace Cluster.Repository.Tests;

/// <summary>Runs <c>./run</c> with fake installers, until its fake peer fails to initialize.</summary>
public sealed class RunInstallsKuboTests
{
    private const string CondaError = "reason\ncould not install from conda-forge: kubo\n";

    private const string Script = """
        mkdir -p .programs/kubo-amd64 bin scripts tests/support/local-ipfs
        cp "$0/run" . && cp "$0/scripts/conda.sh" scripts
        for tool in dirname mkdir grep printenv setsid sleep cat; do ln -s "$(type -P $tool)" bin; done
        fake() { printf '#!/bin/sh\n%s\n' "$2" >"bin/$1" && chmod +x "bin/$1"; }
        fake micromamba "echo reason; $1"
        fake npm "[ \$1 = install ] && echo npm && $2"
        fake node false
        fake ipfs-cluster-service '[ $1 = daemon ] && echo --with-ipfs'
        exec env -i PATH="$PWD/bin" CLUSTER_OUT=bin "$BASH" run 2>&1
        """;

    [Theory]
    [InlineData("test -d .programs/conda-meta", "false", "starting Kubo")]
    [InlineData("false", "true", CondaError + "npm\nstarting Kubo")]
    [InlineData("false", "false", CondaError + "npm\nno Kubo for this peer: falling back to an IPFS daemon in JavaScript")]
    public async Task Kubo_comes_from_conda_then_from_npm_and_the_fallback_is_named(string conda, string npm, string expected)
    {
        var folder = Directory.CreateTempSubdirectory("run-kubo-");
        try
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
            using var run = Process.Start(new ProcessStartInfo("bash", ["-c", Script, RepositoryFiles.Root, conda, npm])
            {
                RedirectStandardOutput = true,
                WorkingDirectory = folder.FullName,
            })!;
            Assert.StartsWith("installing Kubo\n" + expected, await run.StandardOutput.ReadToEndAsync(timeout.Token));
            await run.WaitForExitAsync(timeout.Token);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
