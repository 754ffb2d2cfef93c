using System.Diagnostics;

namespace Cluster.Repository.Tests;

/// <summary>The contracts with the generators of other languages, as Debian has them.</summary>
public sealed class StubGenerationTests
{
    private const string JavaPlugin = "/usr/bin/grpc_java_plugin";

    private static readonly string[] Protos = [.. RepositoryFiles.In("protos/ipfscluster").Where(path => path.EndsWith(".proto"))];

    [Fact]
    public void Every_contract_names_its_packages_for_Go_and_Java() => Assert.All(Protos, path =>
    {
        // Java stubs of released contracts were generated without the option, into the package of the file.
        var (go, java) = path.Split('/')[2] switch
        {
            "v1" => ("v1;clusterv1", "ipfscluster.v1"),
            var name => ($"{name}/v1;{name}v1", $"io.ipfscluster.{name}.v1"),
        };
        Assert.Contains($"option go_package = \"ipfscluster/{go}\";", RepositoryFiles.Read(path));
        Assert.Contains($"option java_package = \"{java}\";", RepositoryFiles.Read(path));
    });

    [ProgramFact("protoc", "protoc-gen-go", "protoc-gen-go-grpc", JavaPlugin)]
    public async Task Stubs_for_Go_and_Java_generate()
    {
        var folder = Directory.CreateTempSubdirectory("stubs-").FullName;
        try
        {
            string[] generators = ["go", "go-grpc", "java", "grpc-java"];
            string[] flags = ["-Iprotos", $"--plugin=protoc-gen-grpc-java={JavaPlugin}", .. generators.Select(g => $"--{g}_out={folder}")];
            using var protoc = Process.Start(new ProcessStartInfo("protoc", [.. flags, .. Protos])
            {
                WorkingDirectory = RepositoryFiles.Root,
                RedirectStandardError = true,
            })!;
            var errors = await protoc.StandardError.ReadToEndAsync();
            await protoc.WaitForExitAsync();
            Assert.True(protoc.ExitCode == 0, errors);
            Assert.Contains("func NewClusterClient(", Read("ipfscluster/v1/cluster_grpc.pb.go"));
            Assert.Contains("func NewEventServiceClient(", Read("ipfscluster/api/v1/events_grpc.pb.go"));
            Assert.Contains("ClusterBlockingStub", Read("ipfscluster/v1/ClusterGrpc.java"));
            Assert.Contains("EventServiceBlockingStub", Read("io/ipfscluster/api/v1/EventServiceGrpc.java"));
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }

        string Read(string path) => File.ReadAllText(Path.Combine(folder, path));
    }

    /// <summary>Debian's sources of gRPC stand in for those that <c>go mod tidy</c> would download.</summary>
    [ProgramFact("protoc", "protoc-gen-go", "protoc-gen-go-grpc", JavaPlugin, "go")]
    [Trait("Category", "Long")]
    public async Task The_commands_of_the_manual_give_Go_stubs_that_compile()
    {
        const string Tidy = "go mod tidy";
        var block = RepositoryFiles.Read("docs/reference/services-over-tcp.md").Split("```").Single(part => part.Contains("--go_out"));
        Assert.Contains(Tidy, block);
        var folder = Directory.CreateTempSubdirectory("stubs-").FullName;
        try
        {
            Directory.CreateSymbolicLink(Path.Combine(folder, "protos"), Path.Combine(RepositoryFiles.Root, "protos"));
            var script = block["sh".Length..].Replace(Tidy, "ln -s /usr/share/gocode/src vendor");
            using var shell = Process.Start(new ProcessStartInfo("bash", ["-ec", script])
            {
                WorkingDirectory = folder,
                RedirectStandardError = true,
                Environment = { ["GOFLAGS"] = "-mod=vendor", ["GOPROXY"] = "off", ["GOCACHE"] = Path.Combine(folder, "cache") },
            })!;
            var errors = await shell.StandardError.ReadToEndAsync();
            await shell.WaitForExitAsync();
            Assert.True(shell.ExitCode == 0, errors);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }
}
