using System.Diagnostics;

namespace Cluster.Deployment.Tests;

/// <summary>Docker Compose in a fresh clone, on the socket of a podman of its own. The image gets the programs under test.</summary>
public sealed class ComposeFixture(Containers containers) : IAsyncLifetime
{
    private readonly Dictionary<string, string> _variables = [];
    private readonly string _folder = Directory.CreateTempSubdirectory("engine-").FullName;
    private Process? _engine;

    public BuildContext Context { get; } = new(containers);

    public async ValueTask InitializeAsync()
    {
        await Context.CreateAsync("tools");
        await Command.RunAsync("cp", ["-a", Command.Programs + "/.", Path.Combine(Context.Folder, "programs")]);
        var socket = $"unix://{_folder}/podman.sock";
        var start = new ProcessStartInfo("podman", ["--log-level=error", "system", "service", "--time=600", socket]);
        foreach (var (name, value) in containers.Variables)
            start.Environment[name] = value;
        _engine = Process.Start(start);
        await containers.UntilAsync("Server", "--url", socket, "version");

        _variables["DOCKER_HOST"] = socket;
        _variables["DOCKER_CONTEXT"] = "";
        _variables["DOCKER_CONFIG"] = _folder;
        // BuildKit would run in a container, from an image of a registry.
        _variables["DOCKER_BUILDKIT"] = "0";
        _variables["SDK_IMAGE"] = Context.SdkImage;
        _variables["NODE_IMAGE"] = Context.NodeImage;
        _variables["PROGRAMS"] = "programs";
        _variables["CLUSTER_IMAGE"] = Context.Image;
        _variables["IPFS_IMAGE"] = containers.IpfsImage;
        // Ports of the system's choice on loopback.
        foreach (var port in new[] { "REST", "PROXY", "PINNING", "GATEWAY", "CONTENT", "LIBP2P" })
            _variables[port + "_LISTEN"] = "127.0.0.1:";
    }

    public async ValueTask DisposeAsync()
    {
        _engine?.Kill();
        _engine?.Dispose();
        await Context.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>Starts a file of the clone with podman-compose. podman would expect a file in <c>DOCKER_CONFIG</c>.</summary>
    public Task UpWithPodmanAsync(string project, string file) => Command.RunAsync(
        "podman-compose",
        ["-p", project, "-f", Path.Combine(Context.Folder, file), "up", "-d"],
        new Dictionary<string, string>(_variables.Where(static variable => variable.Key != "DOCKER_CONFIG").Concat(containers.Variables))
        {
            ["CLUSTER_IMAGE"] = containers.ClusterImage,
        });

    /// <summary>Runs a line of a shell in the clone, where <c>docker compose</c> is the program of that name on this engine.</summary>
    public Task<(int ExitCode, string Output, string Error)> TypeAsync(string project, string line) => Command.TryRunAsync(
        "bash",
        ["-o", "pipefail", "-c", $"docker() {{ docker-\"$@\"; }}; cd \"$0\"; exec 2>&1; {line}", Context.Folder],
        new Dictionary<string, string>(_variables) { ["COMPOSE_PROJECT_NAME"] = project });

    /// <summary>Runs Docker Compose with a file of the clone and returns what it printed.</summary>
    public Task<string> RunAsync(string project, string file, string[] arguments) =>
        Command.RunAsync("docker-compose", ["-p", project, "-f", Path.Combine(Context.Folder, file), .. arguments], _variables);
}
