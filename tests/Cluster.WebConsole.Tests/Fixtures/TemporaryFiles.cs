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

    /// <summary>Adds a small web site whose page and image would change their title if they could run, and returns its CID.</summary>
    public async Task<string> AddSiteAsync(ClusterFixture fixture)
    {
        const string script = "<script>document.title = 'ran'</script>";
        Create("site/video.bin", 700_000);
        await File.WriteAllTextAsync(Create("site/index.html"), $"<title>Home</title>\r\n<h1>Grüße</h1>\r\n{script}");
        await File.WriteAllTextAsync(Create("site/img/50% ü#?.txt"), "odd name", System.Text.Encoding.Unicode);
        await File.WriteAllTextAsync(
            Create("site/img/logo.svg"),
            $"<svg xmlns='http://www.w3.org/2000/svg' width='80' height='80'><circle cx='40' cy='40' r='40' fill='teal'/>{script}</svg>");
        return await AddWithCtlAsync(fixture, "site");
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
