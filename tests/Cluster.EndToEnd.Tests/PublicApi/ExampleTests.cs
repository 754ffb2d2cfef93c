using System.Text.RegularExpressions;
using Cluster.EndToEnd.Tests.Content;

namespace Cluster.EndToEnd.Tests.PublicApi;

/// <summary>Runs the examples as they stand, over TLS with the key of a user of the role pin.</summary>
[Collection(KeyedClusterCollection.Name)]
public sealed class ExampleTests(KeyedClusterFixture peers)
{
    [ProgramFact("ipfs", "python-grpc-tools-protoc")]
    public Task The_python_client_adds_finds_reads_and_watches() => RunAsync("python", """
        export PYTHON=$(dirname "$(command -v python-grpc-tools-protoc)")/python3 PYTHONPATH=$FOLDER/stubs
        examples/python/generate "$PYTHONPATH"
        "$PYTHON" examples/python/client.py
        """);

    [KuboFact]
    public Task The_node_client_adds_finds_reads_and_watches() =>
        RunAsync("node", "tests/tools/npm-install examples/node; node examples/node/client.mjs");

    [KuboFact]
    public Task The_csharp_client_adds_finds_reads_and_watches() =>
        RunAsync(
            "csharp",
            $"dotnet '{AppContext.BaseDirectory.Replace("Cluster.EndToEnd.Tests", "support/Cluster.Example")}Cluster.Example.dll'");

    [ProgramFact("ipfs", "grpcurl", "curl", "jq")]
    public async Task The_grpcurl_and_curl_commands_of_the_examples_work()
    {
        var page = await File.ReadAllTextAsync(Path.Combine(PublishedPrograms.Repository, "examples", "README.md"));
        var blocks = Regex.Matches(page, "```sh\n(.*?)```", RegexOptions.Singleline).Select(block => block.Groups[1].Value);

        var output = await peers.RunAsync("anna", string.Concat(blocks));

        Assert.Matches(@"(?s)""SERVING"".*v1.PinService.*""web"".*\nsite\n(peer\d PIN_COPY_STATE_PINNED\n){2}Hello\n.*pin.removed", output);
    }

    private async Task RunAsync(string name, string command)
    {
        var folder = Path.Combine(peers.Folder, name);
        Directory.CreateDirectory(Path.Combine(folder, "b"));
        await File.WriteAllBytesAsync(Path.Combine(folder, "a"), []);
        await File.WriteAllBytesAsync(Path.Combine(folder, "b", "c+ 100%"), IpfsContent.CreateFile(5_000_000));

        var output = await peers.RunAsync("anna", $"{command} $PEER '{folder}'");

        Assert.Matches(@"added (Qm\w+)\nfound \1 on 2 peers\nread a intact\nread b/c\+ 100% intact\npin.removed \1\n", output);
    }
}
