namespace Cluster.Ctl.Tests;

/// <summary>Tests of command lines from older versions and tutorials.</summary>
public sealed class FormerCommandTests
{
    private const string Cid = "QmV4STRyo1dygxGhZcr877TQ1M9AZuXhfm6HrXjxW1TYNP";

    [Theory]
    [InlineData("sync", "ipfs-cluster-ctl status")]
    [InlineData("sync " + Cid + " --local", "ipfs-cluster-ctl status")]
    [InlineData("pin " + Cid, "ipfs-cluster-ctl pin add " + Cid)]
    [InlineData("pin /ipfs/" + Cid, "ipfs-cluster-ctl pin add /ipfs/" + Cid)]
    [InlineData("peers add /ip4/127.0.0.1/tcp/9096", "ipfs-cluster-service daemon --bootstrap")]
    [InlineData("pin ls --enc=json", "ipfs-cluster-ctl --enc=json pin ls")]
    [InlineData("status " + Cid + " --enc json", "ipfs-cluster-ctl --enc json status " + Cid)]
    [InlineData("--host 127.0.0.1:9094 id", "Use --host http://127.0.0.1:9094")]
    [InlineData("--host cluster.example.org id", "Use --host https://cluster.example.org")]
    [InlineData("sites deploy docs public", "sites publish <name> <directory>")]
    public async Task A_former_command_is_answered_with_the_one_of_today(string arguments, string advice)
    {
        var run = await CtlResult.OfAsync(arguments.Split(' '));

        Assert.NotEqual(0, run.Exit);
        Assert.Equal("", run.Output);
        Assert.Contains(advice, run.Error, StringComparison.Ordinal);
        Assert.Equal(1, run.Error.Count(c => c == '\n'));
    }
}
