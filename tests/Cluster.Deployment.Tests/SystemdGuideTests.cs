using Cluster.EndToEnd.Tests.Guides;

namespace Cluster.Deployment.Tests;

/// <summary>Types the commands for systemd and Ansible on three machines that reach only each other.</summary>
[Trait("Category", "Long")]
[Collection(nameof(Containers))]
public sealed class SystemdGuideTests(Containers containers) : IAsyncLifetime
{
    private static readonly string[] Machines = ["one", "two", "three"];

    private readonly string _network = $"test{Guid.NewGuid():N}"[..16];
    private readonly string _packages = Directory.CreateTempSubdirectory("packages-").FullName;

    public async ValueTask InitializeAsync() => await containers.PodmanAsync("network", "create", "--internal", "--disable-dns", _network);

    public async ValueTask DisposeAsync()
    {
        foreach (var machine in Machines)
            await SystemdMachine.RemoveAsync(containers, $"{_network}-{machine}");
        await containers.PodmanAsync("network", "rm", _network);
        Directory.Delete(_packages, recursive: true);
    }

    [ContainerFact]
    public async Task The_commands_of_the_guide_print_what_it_shows()
    {
        await Command.RunAsync("env", ["DPKG_DEB_COMPRESSOR_TYPE=none", "deploy/package", Command.Programs, _packages]);
        foreach (var machine in Machines)
        {
            await SystemdMachine.StartAsync(
                containers,
                $"{_network}-{machine}",
                $"--hostname={machine}",
                $"--network={_network}",
                $"--volume={_packages}:/clone/release:ro",
                $"--volume={RepositoryPaths.Root}/deploy:/clone/deploy:ro");
        }

        await GuideReader.CheckAsync(GuidePart.Systemd, TypeAsync);
    }

    private Task<(int ExitCode, string Output, string Error)> TypeAsync(string machine, string command) =>
        SystemdMachine.TypeAsync(containers, $"{_network}-{machine}", "root", "/clone", command);
}
