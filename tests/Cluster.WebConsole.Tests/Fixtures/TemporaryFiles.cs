using System.Security.Cryptography;

namespace Cluster.WebConsole.Tests.Fixtures;

internal sealed class TemporaryFiles : IDisposable
{
    public string Root { get; } = Directory.CreateTempSubdirectory("console-").FullName;

    /// <summary>Writes random bytes, and returns the full path.</summary>
    public string Create(string path, int length = 100)
    {
        var file = new FileInfo(Path.Combine(Root, path));
        file.Directory!.Create();
        File.WriteAllBytes(file.FullName, RandomNumberGenerator.GetBytes(length));
        return file.FullName;
    }

    /// <summary>Adds a directory with the command line, and returns its CID.</summary>
    public async Task<string> AddWithCtlAsync(ClusterFixture fixture, string directory)
    {
        string[] connection = ["--host", $"/ip4/127.0.0.1/tcp/{fixture.Peer.RestPort}", "--key", fixture.Key];
        var (code, output) = await PublishedPrograms.RunAsync(
            PublishedPrograms.Ctl, [.. connection, "add", "-r", "-Q", "--cid-version", "1", directory], Root);
        Assert.True(code == 0, output);
        return output.Trim();
    }

    public void Dispose() => Directory.Delete(Root, recursive: true);
}
