namespace Cluster.Deployment.Tests;

/// <summary>
/// podman with an empty store, so that the commands of a guide can keep the names on the page without replacing an image, a volume or a
/// network of the developer.
/// </summary>
internal sealed class EmptyEngine
{
    public string Folder { get; } = Directory.CreateTempSubdirectory("guide-").FullName;

    public Dictionary<string, string> Variables => new()
    {
        ["CONTAINERS_CONF"] = $"{Folder}/containers.conf",
        ["CONTAINERS_STORAGE_CONF"] = $"{Folder}/storage.conf",
    };

    public async ValueTask InitializeAsync()
    {
        await File.WriteAllTextAsync($"{Folder}/containers.conf", $"""
            {Containers.Settings}
            tmp_dir = "{Folder}/engine"
            lock_type = "file"
            [network]
            network_backend = "netavark"
            network_config_dir = "{Folder}/networks"
            """);
        await File.WriteAllTextAsync($"{Folder}/storage.conf", $"""
            [storage]
            driver = "overlay"
            graphroot = "{Folder}/store"
            runroot = "{Folder}/run"
            """);
    }

    public async ValueTask DisposeAsync()
    {
        if (Environment.IsPrivilegedProcess)
        {
            await Command.RunAsync("podman", ["rm", "--all", "--force", "-t", "0"], Variables);
            await Command.RunAsync("sh", ["-c", "! mountpoint -q \"$0\" || umount \"$0\"", $"{Folder}/store/overlay"]);
        }

        Directory.Delete(Folder, recursive: true);
    }
}
