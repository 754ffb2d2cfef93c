using System.Diagnostics;
using System.Formats.Tar;
using System.Text;
using Cluster.Ctl.Downloads;
using static Cluster.Ctl.Tests.StubPeer;

namespace Cluster.Ctl.Tests;

/// <summary>Tests of <c>get</c> and <c>cat</c>. An entry is written as <c>directory/</c>, <c>link>target</c> or <c>file</c>.</summary>
public sealed class DownloadTests : IDisposable
{
    private const string Cid = "QmV4STRyo1dygxGhZcr877TQ1M9AZuXhfm6HrXjxW1TYNP";

    private readonly string _folder = Directory.CreateTempSubdirectory("get-").FullName;

    private string Target => $"{_folder}/saved";

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_folder_is_saved_under_the_last_part_of_its_path()
    {
        await using var peer = new StubPeer(Json(Encoding.ASCII.GetString(Pack("a/", "a/b/", "a/b/c", "a/empty/", "a/link>b/c"))));

        var run = await TerminalRun.InProcessAsync(peer, $"get -o {_folder} https://example.org/ipfs/{Cid}/x%26y/a");

        Assert.Equal(new CtlResult(0, $"saved {_folder}/a (1 file, 5 B)\n", ""), run);
        Assert.StartsWith($"GET /api/v1/content/{Cid}?path=x%26y%2Fa&tar=true ", peer.Requests.Single());
        Assert.Equal("a/b/c", File.ReadAllText($"{_folder}/a/link"));
        Assert.True(Directory.Exists($"{_folder}/a/empty"));
        Assert.Single(Directory.GetFileSystemEntries(_folder));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("a>/nowhere")]
    public async Task A_single_entry_becomes_the_target(string entry)
    {
        await new ArchiveExtractor(Target).ExtractAsync(new MemoryStream(Pack(entry)), default);

        Assert.Equal(entry, new FileInfo(Target).LinkTarget is { } link ? "a>" + link : File.ReadAllText(Target));
    }

    [Theory]
    [InlineData("a/", "a/../../x")]
    [InlineData("a/", "../x")]
    [InlineData("a/", "b")]
    [InlineData("a/", "a/l>../..", "a/l/x")]
    [InlineData("a/", "a/l>../../x", "a/l")]
    [InlineData("a/", "a/l>../..", "a/l/", "a/l/x")]
    [InlineData("a>..", "a/x")]
    [InlineData("a/", "a/x", "a/x")]
    public async Task An_entry_that_could_leave_the_target_is_rejected_and_nothing_stays(params string[] entries)
    {
        await Assert.ThrowsAsync<InvalidDataException>(
            () => new ArchiveExtractor(Target).ExtractAsync(new MemoryStream(Pack(entries)), default));

        Assert.Empty(Directory.GetFileSystemEntries(_folder));
    }

    [Fact]
    public async Task Random_and_damaged_archives_write_nothing_beside_the_target()
    {
        var (random, saved) = (new Random(41), 0);
        string[] names = ["a", "a", "b", "b", "..", "."];
        for (var i = 0; i < 400; i++)
        {
            var entries = Enumerable.Range(0, random.Next(5)).Select(_ =>
                "a/" + string.Join('/', random.GetItems(names, random.Next(1, 3)))
                    + random.GetItems(["", "/", ">../..", ">" + _folder], 1)[0]);
            var archive = Pack(["a/", .. entries]);
            if (i % 3 == 0)
                archive[random.Next(archive.Length)] = (byte)random.Next(256);
            var error = await Record.ExceptionAsync(() => new ArchiveExtractor(Target).ExtractAsync(new MemoryStream(archive), default));

            Assert.True(error is null or InvalidDataException or IOException, $"{i}: {error}");
            Assert.Equal(error is null ? [Target] : [], Directory.GetFileSystemEntries(_folder));
            saved += error is null ? 1 : 0;
            Directory.Delete(_folder, recursive: true);
            Directory.CreateDirectory(_folder);
        }

        Assert.InRange(saved, 50, 350);
    }

    [Fact]
    public async Task A_download_that_breaks_off_saves_nothing()
    {
        await using var peer = new StubPeer(Json(Encoding.ASCII.GetString(Pack("a/", "a/b")))[..^10]);

        var run = await TerminalRun.InProcessAsync(peer, $"get -o {Target} {Cid}");

        Assert.Equal(2, run.Exit);
        Assert.Empty(Directory.GetFileSystemEntries(_folder));
    }

    [Fact]
    public async Task A_file_that_exists_is_not_replaced()
    {
        File.WriteAllText(Target, "mine");
        await using var peer = new StubPeer();

        var run = await TerminalRun.InProcessAsync(peer, $"get -o {Target} {Cid}");

        Assert.Equal((1, "mine"), (run.Exit, File.ReadAllText(Target)));
        Assert.Contains("exists already", run.Error);
    }

    [Fact]
    public async Task Cat_prints_the_bytes_and_keeps_errors_out_of_them()
    {
        await using var peer = new StubPeer(Json("first\n"), Json("""{"code":404,"message":"there is no b"}""", 404), Json("whole")[..^1]);

        Assert.Equal(
            new CtlResult(2, "first\n", "error: there is no b\n"), await TerminalRun.InProcessAsync(peer, $"cat {Cid}/a {Cid}/b", null));
        Assert.Equal(2, (await TerminalRun.InProcessAsync(peer, $"cat {Cid}", null)).Exit);
    }

    [Fact]
    public async Task Cat_stops_when_its_reader_has_gone()
    {
        await using var peer = new StubPeer(Json(new string('a', 4 << 20)));
        var program = Path.Combine(AppContext.BaseDirectory, "ipfs-cluster-ctl");

        using var shell = Process.Start("bash", ["-c", $"set -o pipefail; '{program}' -l {peer.Host} cat {Cid} | head -c 0"]);
        await shell.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(3));

        Assert.Equal(141, shell.ExitCode);
    }

    private static byte[] Pack(params string[] entries)
    {
        var archive = new MemoryStream();
        using (var writer = new TarWriter(archive))
        {
            foreach (var entry in entries)
            {
                writer.WriteEntry(entry.Split('>') switch
                {
                    [var name, var target] => new UstarTarEntry(TarEntryType.SymbolicLink, name) { LinkName = target },
                    [[.., '/']] => new UstarTarEntry(TarEntryType.Directory, entry),
                    _ => new UstarTarEntry(TarEntryType.RegularFile, entry)
                    {
                        DataStream = new MemoryStream(Encoding.ASCII.GetBytes(entry)),
                    },
                });
            }
        }

        return archive.ToArray();
    }
}
