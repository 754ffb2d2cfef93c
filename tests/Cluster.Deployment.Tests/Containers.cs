using System.Globalization;

namespace Cluster.Deployment.Tests;

/// <summary>Tests with containers run one after the other and share the images.</summary>
[CollectionDefinition(nameof(Containers))]
public sealed class ContainerCollection : ICollectionFixture<Containers>;

/// <summary>The images that the tests of this project share, built once, and podman to run them. All are removed at the end.</summary>
public sealed class Containers : IAsyncLifetime
{
    /// <summary>A CID that can be pinned anywhere: its content is part of it.</summary>
    public const string Cid = "bafkqaefmoi3iuwdkddazbcbzgvz44ayh";

    private static readonly string unique = string.Create(CultureInfo.InvariantCulture, $"test-{Environment.ProcessId}");

    private readonly string folder = Directory.CreateTempSubdirectory("containers-").FullName;

    /// <summary>The image of the programs.</summary>
    public string ClusterImage { get; } = $"localhost/cluster-micro-{unique}";

    /// <summary>The image that takes the place of v1.1.6's, on a base of Debian's BusyBox unless <c>BASE_IMAGE</c> names one.</summary>
    public string DropInImage { get; } = $"localhost/drop-in-{unique}";

    /// <summary>An image that takes the place of Kubo's, with the installed program.</summary>
    public string IpfsImage { get; } = $"localhost/ipfs-{unique}";

    /// <summary>Variables for podman: runs with either version of control groups, and with limits that need no right to raise them.</summary>
    public Dictionary<string, string> Variables { get; } = new(StringComparer.Ordinal);

    /// <summary>The text of podman's <c>containers.conf</c>. It ends in the section <c>engine</c>.</summary>
    internal const string Settings = """
        [containers]
        default_ulimits = ["nofile=1024:1024", "nproc=1000:1000"]
        [engine]
        runtime = "runc"
        cgroup_manager = "cgroupfs"
        events_logger = "file"
        """;

    public async ValueTask InitializeAsync()
    {
        var settings = Path.Combine(folder, "containers.conf");
        await File.WriteAllTextAsync(settings, Settings);
        Variables["CONTAINERS_CONF"] = settings;
        Variables["BASE_IMAGE"] = Environment.GetEnvironmentVariable("BASE_IMAGE") ?? "debian-busybox";
        await Task.WhenAll(
            Command.RunAsync("deploy/container/build", ["--drop-in", Command.Programs, DropInImage], Variables),
            Command.RunAsync("deploy/container/build", [Command.Programs, ClusterImage], Variables),
            Command.RunAsync("tests/Cluster.Deployment.Tests/ipfs-image", [IpfsImage], Variables));
    }

    public async ValueTask DisposeAsync()
    {
        await PodmanAsync("rmi", "--force", ClusterImage, DropInImage, IpfsImage);
        Directory.Delete(folder, recursive: true);
    }

    /// <summary>Runs podman and returns what it printed.</summary>
    public Task<string> PodmanAsync(params string[] arguments) => Command.RunAsync("podman", arguments, Variables);

    /// <summary>Runs a command again until its output contains a text.</summary>
    public async Task<string> UntilAsync(string expected, params string[] arguments)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        while (true)
        {
            var (code, output, error) = await Command.TryRunAsync("podman", arguments, Variables);
            if (code == 0 && output.Contains(expected, StringComparison.Ordinal))
                return output;
            Assert.False(limit.IsCancellationRequested, $"podman {string.Join(' ', arguments)} does not print \"{expected}\" but\n{output}{error}");
            await Task.Delay(200);
        }
    }
}
