namespace Cluster.Ctl.Tests.Pulling;

public sealed class DiffExitCodeTests
{
    [Theory]
    [InlineData("folder diff photos ./no-such-directory", 2)]
    [InlineData("folder diff --checksum=perhaps photos .", 2)]
    [InlineData("--host /no/address folder diff photos .", 2)]
    [InlineData("--host /no/address folder diff photos", 1)]
    public async Task Only_a_diff_with_a_directory_fails_with_another_code_than_that_of_a_difference(string command, int expected)
    {
        var (exit, screen) = await TerminalRun.OnPseudoTerminalAsync(120, command.Split(' '));

        Assert.Contains("error", screen);
        Assert.Equal(expected, exit);
    }
}
