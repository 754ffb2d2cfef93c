namespace Cluster.EndToEnd.Tests.Setup;

/// <summary>Tests of the programs under a shell that has closed their standard streams.</summary>
[Trait("Category", "EndToEnd")]
public sealed class ClosedStreamTests
{
    [MachineFact]
    public async Task A_closed_error_output_changes_no_exit_code_and_a_closed_input_adds_nothing()
    {
        await using var network = await MachineFixture.CreateNetworkAsync("one");
        await using var one = new MachineFixture(network, "one", PublishedPrograms.Out);
        await one.StartAsync("ipfs-cluster-service daemon --init --with-ipfs --ipfs-network local");

        Assert.Contains("standard input is closed", await one.RunAsync("! ipfs-cluster-ctl add - <&-"));
        Assert.Empty((await one.RunAsync("ipfs-cluster-ctl pin ls | cat")).Trim());

        // The hidden file makes the command write a note.
        await one.RunAsync("mkdir folder; touch folder/a folder/.hidden; ipfs-cluster-ctl add -rQ folder 2>&-");
        await one.RunAsync("ipfs-cluster-ctl add -rQ folder 2>/dev/full");
        await one.RunAsync("ipfs-cluster-ctl pin ls bafkqaalb 2>&-", exitCode: 2);
    }
}
