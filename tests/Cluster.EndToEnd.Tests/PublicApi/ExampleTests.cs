using System.Text.RegularExpressions;
using Cluster.EndToEnd.Tests.Content;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests.PublicApi;

/// <summary>Runs the examples as they stand, over TLS with the key of a user of the role pin, and beside the peer of ./run.</summary>
[Collection(KeyedClusterCollection.Name)]
public sealed class ExampleTests(KeyedClusterFixture peers)
{
    private const string Python = """
        export PYTHON=$(dirname "$(command -v python-grpc-tools-protoc)")/python3 PYTHONPATH=$FOLDER/stubs
        examples/python/generate "$PYTHONPATH"
        "$PYTHON" examples/python/client.py
        """;

    private const string Node = "tests/tools/npm-install examples/node; node examples/node/client.mjs";

    private const string ClientOutput =
        @"added (Qm\w+)\nfound \1 \w+-example\nread a intact\nread b/c\+ 100% intact\nchanged Qm\w+ Hello\npin.removed \1\n";

    private const string ShellOutput =
        @"(?s)""SERVING"".*v1.PinService.*""web"".*\nshell-example\n.*_PINNED\n.*Hello\nNew\n.*pin.removed";

    private static readonly string CSharp =
        $"dotnet '{AppContext.BaseDirectory.Replace("Cluster.EndToEnd.Tests", "support/Cluster.Example")}Cluster.Example.dll'";

    [ProgramFact("ipfs", "python-grpc-tools-protoc")]
    public Task The_python_client_adds_finds_reads_and_watches() => RunAsync("python", Python);

    [KuboFact]
    public Task The_node_client_adds_finds_reads_and_watches() => RunAsync("node", Node);

    [KuboFact]
    public Task The_csharp_client_adds_finds_reads_and_watches() => RunAsync("csharp", CSharp);

    [ProgramFact("ipfs", "grpcurl", "curl", "jq")]
    public async Task The_grpcurl_and_curl_commands_of_the_examples_work() =>
        Assert.Matches(ShellOutput, await peers.RunAsync("anna", $"URL=https://$PEER\n{await ReadShellExampleAsync()}"));

    [ProgramFact("ipfs", "python-grpc-tools-protoc", "grpcurl", "curl", "jq")]
    public async Task All_examples_work_with_the_peer_of_the_run_script_also_when_they_are_repeated()
    {
        using var ports = PortReservation.Take();
        var folder = await CreateFilesAsync("plain");
        var clients = new[] { Python, Node, Node, CSharp }.Select(client => $"{client} $URL '{folder}'");

        var output = await peers.RunAsync("anna", $$"""
            unset CLUSTER_API_KEY
            RUN_FOLDER=$FOLDER/run CLUSTER_OUT='{{PublishedPrograms.Out}}' \
              ./run --ports {{ports.First}} --ipfs-ports {{ports.First + 10}} >"$FOLDER/run.log" 2>&1 &
            trap "kill $!; wait; cat '$FOLDER/run.log'" EXIT
            until grep -qs 'The peer is ready' "$FOLDER/run.log"; do kill -0 $!; sleep 0.2; done
            URL=http://127.0.0.1:{{ports.First}}
            {{string.Join('\n', clients)}}
            {{await ReadShellExampleAsync()}}
            """);

        Assert.Equal(4, Regex.Count(output, ClientOutput));
        Assert.Matches(ShellOutput, output);
    }

    private static async Task<string> ReadShellExampleAsync()
    {
        var page = await File.ReadAllTextAsync(Path.Combine(PublishedPrograms.Repository, "examples", "README.md"));
        return string.Concat(Regex.Matches(page, "```sh\n(.*?)```", RegexOptions.Singleline).Select(block => block.Groups[1].Value));
    }

    private async Task<string> CreateFilesAsync(string name)
    {
        var folder = Path.Combine(peers.Folder, name);
        Directory.CreateDirectory(Path.Combine(folder, "b"));
        await File.WriteAllBytesAsync(Path.Combine(folder, "a"), []);
        await File.WriteAllBytesAsync(Path.Combine(folder, "b", "c+ 100%"), IpfsContent.CreateFile(5_000_000));
        return folder;
    }

    private async Task RunAsync(string name, string command) =>
        Assert.Matches(ClientOutput, await peers.RunAsync("anna", $"{command} https://$PEER '{await CreateFilesAsync(name)}'"));
}
