using System.Security.Cryptography;

namespace Cluster.WebConsole.Tests.Fixtures;

internal sealed class TemporaryFiles : IDisposable
{
    /// <summary>A page with one line of text. Viewers rebuild the table of offsets, which is left out.</summary>
    public const string Pdf = """
        %PDF-1.4
        1 0 obj << /Type /Catalog /Pages 2 0 R >> endobj
        2 0 obj << /Type /Pages /Kids [3 0 R] /Count 1 >> endobj
        3 0 obj << /Type /Page /Parent 2 0 R /MediaBox [0 0 595 842] /Contents 4 0 R /Resources << /Font << /F1 5 0 R >> >> >> endobj
        4 0 obj << /Length 42 >> stream
        BT /F1 36 Tf 72 740 Td (Invoice 17) Tj ET
        endstream endobj
        5 0 obj << /Type /Font /Subtype /Type1 /BaseFont /Helvetica >> endobj
        trailer << /Root 1 0 R /Size 6 >>
        %%EOF
        """;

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

    /// <summary>Adds 25 images that would change the title if they could run, a broken one, a text and a folder.</summary>
    public async Task<string> AddAlbumAsync(ClusterFixture fixture)
    {
        Create("album/broken.png");
        Create("album/raw/day 1.dng");
        await File.WriteAllTextAsync(Create("album/notes.txt"), "A week at the sea");
        for (var day = 1; day <= 25; day++)
        {
            await File.WriteAllTextAsync(Create($"album/day {day}.svg"), $"""
                <svg xmlns='http://www.w3.org/2000/svg' width='120' height='{90 + (day % 3 * 35)}'>
                <rect width='120' height='160' fill='hsl({day * 14} 60% 60%)'/><circle cx='{day * 4}' cy='35' r='18' fill='gold'/>
                <script>top.document.title = 'ran'</script></svg>
                """);
        }

        return await AddWithCtlAsync(fixture, "album");
    }

    /// <summary>Adds a directory with the command line, and returns its CID.</summary>
    public async Task<string> AddWithCtlAsync(ClusterFixture fixture, string directory)
    {
        string[] connection = ["--host", $"/ip4/127.0.0.1/tcp/{fixture.Peer.RestPort}", "--key", fixture.Key];
        var (code, output) = await PublishedPrograms.RunAsync(
            PublishedPrograms.Ctl, [.. connection, "add", "-r", "-Q", "--ignore", ".*", "--cid-version", "1", directory], Root);
        Assert.True(code == 0, output);
        return output.Trim();
    }

    public void Dispose() => Directory.Delete(Root, recursive: true);
}
