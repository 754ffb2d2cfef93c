using System.Text.RegularExpressions;

namespace Cluster.EndToEnd.Tests.Setup;

/// <summary>Runs the commands of docs/getting-started.md with the files of the Debian package, and compares their output.</summary>
[Trait("Category", "Long")]
public sealed partial class GettingStartedTests : IDisposable
{
    private readonly string _package = Directory.CreateTempSubdirectory("getting-started-").FullName;
    private string _invite = "";

    public void Dispose() => Directory.Delete(_package, recursive: true);

    [MachineFact]
    public async Task A_file_is_read_by_its_link_after_the_machine_that_added_it_is_destroyed()
    {
        var programs = await UnpackAsync();
        await using var network = await MachineFixture.CreateNetworkAsync("one", "two", "three");

        // Machines in different places do not find each other by multicast.
        await network.ChangeAsync("for m in one two three; do ip -n $p$m link set eth0 multicast off; done");
        await using MachineFixture one = new(network, "one", programs), two = new(network, "two", programs);
        await using MachineFixture three = new(network, "three", programs);
        var machines = new Dictionary<string, MachineFixture> { ["one"] = one, ["two"] = two, ["three"] = three };
        var page = await File.ReadAllTextAsync(Path.Combine(RepositoryPaths.Root, "docs", "getting-started.md"));
        var steps = Step().Matches(page);
        Assert.Equal(page.Split("```sh").Length - 1, steps.Count);
        Assert.StartsWith("```sh\n# on three, without one\ncurl", steps[^1].Value);

        foreach (var step in steps.Select(static match => match.Groups))
        {
            if (step["lost"].Success)
                await machines[step["lost"].Value].DisposeAsync();
            foreach (var name in step["on"].Value.Split(" and "))
                await RunAsync(machines[name], step["commands"].Value, step["output"].Value);
        }

        Assert.Contains("Swarm is limited to private network", three.Log);
    }

    private static Regex ToPattern(string line) => new(Regex.Escape(line).Replace(@"\.\.\.", ".*"));

    [GeneratedRegex(@"```sh\n# on (?<on>[\w ]+)(, without (?<lost>\w+))?\n(?<commands>[^`]+)\n```(\n\n```text\n(?<output>[^`]+)\n```)?")]
    private static partial Regex Step();

    private async Task RunAsync(MachineFixture machine, string commands, string expected)
    {
        bool Passes(string output) => expected.Split('\n').All(line => ToPattern(line).IsMatch(output));
        if (commands.Contains(" daemon "))
        {
            await machine.StartAsync(commands.Contains("...") ? Assert.Single(ToPattern(commands).Matches(_invite)).Value : commands);
        }
        else if (commands.EndsWith(" invite"))
        {
            _invite = await machine.RunAsync(commands);
            Assert.Contains("Keep this command secret", _invite);
        }
        else if (commands.EndsWith(" status"))
        {
            // The page lets some seconds pass here.
            await machine.ObserveAsync(commands, Passes);
            await machine.ObserveAsync("ipfs-cluster-ctl health metrics freespace", static list => list.Split("freespace").Length == 4);
        }
        else
        {
            var output = await machine.RunAsync(commands);
            Assert.True(expected.Length > 0 && Passes(output), $"{commands} printed:\n{output}\n{machine.Log}");
        }
    }

    private async Task<string> UnpackAsync()
    {
        const string Script = """DPKG_DEB_COMPRESSOR_TYPE=none deploy/package "$0" "$1" && dpkg -x "$1"/*.deb "$1"/root""";
        var (code, output) = await PublishedPrograms.RunAsync("sh", ["-c", Script, PublishedPrograms.Out, _package]);
        Assert.True(code == 0, output);
        return Path.Combine(_package, "root", "usr", "bin");
    }
}
