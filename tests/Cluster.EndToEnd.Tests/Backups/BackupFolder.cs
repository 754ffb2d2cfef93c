namespace Cluster.EndToEnd.Tests.Backups;

/// <summary>A temporary directory with a backup location, a cache of its own, and the files that a test adds and reads.</summary>
internal sealed class BackupFolder : IDisposable
{
    public string Root { get; } = Directory.CreateTempSubdirectory("backup-").FullName;

    public string Location => Path.Combine(Root, "backup");

    /// <summary>Runs <c>ipfs-cluster-ctl</c> in this directory, and returns its output.</summary>
    public async Task<string> RunAsync(int port, string key, string command, int exitCode = 0, string? program = null)
    {
        string[] ctl = [program ?? PublishedPrograms.Ctl, "--host", $"/ip4/127.0.0.1/tcp/{port}", "--key", key, .. command.Split(' ')];
        var (code, output) = await PublishedPrograms.RunAsync("env", [$"XDG_CACHE_HOME={Root}/cache", .. ctl], Root);
        Assert.True(code == exitCode, $"{command}: exit code {code}\n{output}");
        return output.Trim();
    }

    /// <summary>Writes a file, and returns its name.</summary>
    public string Write(string name, byte[] bytes)
    {
        var path = Path.Combine(Root, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllBytes(path, bytes);
        return name;
    }

    /// <summary>Reads a file of the cluster with <c>get</c>.</summary>
    public async Task<byte[]> GetAsync(int port, string key, string path)
    {
        var name = Guid.NewGuid().ToString("N");
        await RunAsync(port, key, $"get -o {name} {path}");
        return await File.ReadAllBytesAsync(Path.Combine(Root, name));
    }

    public string[] ListPacks() => [.. Directory.GetFiles(Path.Combine(Location, "packs"), "*.car", SearchOption.AllDirectories).Order()];

    public void Dispose() => Directory.Delete(Root, recursive: true);
}
