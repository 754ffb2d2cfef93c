using System.Diagnostics;

namespace Cluster.Compatibility.Tests;

public sealed class CommandsPageTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_page_of_commands_equals_the_help_of_the_programs()
    {
        using var script = Process.Start(new ProcessStartInfo(Path.Combine(RepositoryPaths.Root, "tests", "tools", "commands-page"))
        {
            RedirectStandardOutput = true,
            Environment = { ["CLUSTER_OUT"] = RepositoryPaths.Programs },
        })!;
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(5));
        var generated = await script.StandardOutput.ReadToEndAsync(timeout.Token);
        await script.WaitForExitAsync(timeout.Token);

        Assert.Equal(0, script.ExitCode);
        foreach (var command in (string[])["ctl pin add", "service health", "service log-level", "service completion", "follow NAME run"])
            Assert.Contains($"### ipfs-cluster-{command}\n", generated, StringComparison.Ordinal);
        var page = await File.ReadAllTextAsync(Path.Combine(RepositoryPaths.Root, "docs", "reference", "commands.md"), timeout.Token);
        Assert.True(page == generated, "the page is stale: run tests/tools/commands-page > docs/reference/commands.md");
    }
}
