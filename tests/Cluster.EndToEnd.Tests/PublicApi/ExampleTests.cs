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
    public async Task The_node_client_works_twice_with_one_peer_that_has_neither_keys_nor_TLS()
    {
        await using var cluster = await Clusters.ClusterBuilder.DefaultPeers().StartAsync();
        var run = $"node examples/node/client.mjs http://127.0.0.1:{cluster.Peer.RestPort} examples/pin";

        var output = await peers.RunAsync("anna", $"unset CLUSTER_API_KEY; tests/tools/npm-install examples/node; {run}; {run}");

        Assert.Equal(2, Regex.Count(output, @"changed Qm\w+ Hello\npin.removed"));
    }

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

        var output = await peers.RunAsync("anna", $"URL=https://$PEER\n{string.Concat(blocks)}");

        Assert.Matches(@"(?s)""SERVING"".*v1.PinService.*""web"".*\nshell-example\n.*_PINNED\n.*Hello\nNew\n.*pin.removed", output);
    }

    private async Task RunAsync(string name, string command)
    {
        var folder = Path.Combine(peers.Folder, name);
        Directory.CreateDirectory(Path.Combine(folder, "b"));
        await File.WriteAllBytesAsync(Path.Combine(folder, "a"), []);
        await File.WriteAllBytesAsync(Path.Combine(folder, "b", "c+ 100%"), IpfsContent.CreateFile(5_000_000));

        var output = await peers.RunAsync("anna", $"{command} https://$PEER '{folder}'");

        Assert.Matches(
            @"added (Qm\w+)\nfound \1 \w+-example\nread a intact\nread b/c\+ 100% intact\nchanged Qm\w+ Hello\npin.removed \1\n", output);
    }
}
