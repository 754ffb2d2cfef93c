using System.Diagnostics;

namespace Cluster.Repository.Tests;

public sealed class QuickTestTests
{
    [Theory]
    [InlineData("true", false)]
    [InlineData("echo 2 >Other.cs", false)]
    [InlineData("echo 2 >tests/A/bin/Release/net/Library.dll", true)]
    [InlineData("echo 2 >recording.json", true)]
    [InlineData("rm recording.json", true)]
    [InlineData("touch new.json", true)]
    [InlineData("echo 1 5 >.test/A.result; record", true)]
    [InlineData("rm .test/A.trx; record", true)]
    [InlineData("echo 'outcome=\"NotExecuted\"' >>.test/A.trx; record", true)]
    public async Task A_project_runs_again_unless_it_has_passed_whole_with_the_same_inputs(string change, bool runs)
    {
        var folder = Directory.CreateTempSubdirectory("quick-test-").FullName;
        try
        {
            var script = $"""
                set -e
                source "$0/scripts/passed.sh"
                record() (record_result A "$(sum_inputs A "$(sum_shared_inputs)")")
                mkdir -p .test tests/A/obj tests/A/bin/Release/net
                printf '.test\nbin\nobj\n' >.gitignore
                touch Other.cs recording.json tests/A/bin/Release/net/Library.dll
                git init -q -b main && git add .
                echo 0 5 >.test/A.result
                echo '<ResultSummary outcome="Completed">' >.test/A.trx
                record
                {change}
                has_passed A "$(sum_inputs A "$(sum_shared_inputs)")" && echo rests || echo runs
                """;
            using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
            var start = new ProcessStartInfo("bash", ["-c", script, RepositoryFiles.Root])
            {
                WorkingDirectory = folder,
                RedirectStandardOutput = true,
            };
            using var run = Process.Start(start)!;
            Assert.Equal(runs ? "runs" : "rests", (await run.StandardOutput.ReadToEndAsync(timeout.Token)).Trim());
            await run.WaitForExitAsync(timeout.Token);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }
}
