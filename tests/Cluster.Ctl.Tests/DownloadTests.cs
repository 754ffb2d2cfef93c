using System.Diagnostics;
using System.Formats.Tar;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Cluster.Ctl.Downloads;
using Cluster.RestClient;
using static Cluster.Ctl.Tests.StubPeer;

namespace Cluster.Ctl.Tests;

/// <summary>Tests of <c>get</c> and <c>cat</c>. An entry is written as <c>directory/</c>, <c>link>target</c> or <c>file</c>.</summary>
public sealed class DownloadTests : IDisposable
{
    private const string Cid = "QmV4STRyo1dygxGhZcr877TQ1M9AZuXhfm6HrXjxW1TYNP";

    private readonly string _folder = Directory.CreateTempSubdirectory("get-").FullName;

    private static string NoCopy => Json("""{"code":503,"message":"no reachable peer has a whole copy"}""", 503);

    /// <summary>The archive of one file, which breaks off after five of its nine bytes.</summary>
    private static string BrokenFile =>
        Archive("long name")[..(Archive("long name").LastIndexOf("long name", StringComparison.Ordinal) + 5)];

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
    [InlineData("link/../saved", "far/saved")]
    [InlineData("link/..", "far/a")]
    [InlineData("link/../inner/", "far/inner/a")]
    public async Task Two_dots_after_a_symbolic_link_lead_where_the_system_goes(string output, string expected)
    {
        Directory.CreateSymbolicLink($"{_folder}/link", Directory.CreateDirectory($"{_folder}/far/inner").FullName);
        await using var peer = new StubPeer(Json(Encoding.ASCII.GetString(Pack("a/", "a/b"))));

        var run = await TerminalRun.InProcessAsync(peer, $"get -o {_folder}/{output} {Cid}/a");

        Assert.Equal(new CtlResult(0, $"saved {_folder}/{expected} (1 file, 3 B)\n", ""), run);
        Assert.Equal("a/b", File.ReadAllText($"{_folder}/{expected}/b"));
        Assert.Equal(["far", "link"], Directory.GetFileSystemEntries(_folder).Select(Path.GetFileName).Order());
    }

    [Fact]
    public void Two_dots_keep_their_spelling_after_a_directory_and_are_an_error_after_a_missing_one()
    {
        Directory.CreateDirectory($"{_folder}/real");

        Assert.Equal($"{_folder}/real/../x", Commands.ContentCommands.ChooseTarget($"{_folder}/real/../x", "a"));
        Assert.Throws<CommandException>(() => Commands.ContentCommands.ChooseTarget($"{_folder}/missing/../x", "a"));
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
    public void A_link_that_the_system_rejects_is_named()
    {
        var error = Assert.Throws<IOException>(() => Cluster.Ctl.Platform.CLibrary.CreateLink($"{Target}/link", "a"u8.ToArray()));

        Assert.Contains($"{Target}/link", Cluster.Model.ErrorText.Describe(error));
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
        await using var peer = new StubPeer(Archive("a/", "a/b")[..^10], Json("""{"code":404,"message":"it is not pinned"}""", 404));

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

    [Theory]
    [InlineData("INT", 130)]
    [InlineData("TERM", 143)]
    [InlineData("HUP", 129)]
    public async Task A_signal_ends_a_download_after_it_has_cleaned_up(string signal, int exit)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var program = Path.Combine(AppContext.BaseDirectory, "ipfs-cluster-ctl");
        using var get = Process.Start(
            "env", ["--default-signal", program, "-l", $"http://{listener.LocalEndpoint}", "get", "-o", Target, Cid]);
        using var connection = await listener.AcceptTcpClientAsync().WaitAsync(TimeSpan.FromMinutes(3));
        Assert.Single(Directory.GetFileSystemEntries(_folder));

        using var kill = Process.Start("sh", ["-c", $"kill -{signal} {get.Id}"]);
        await get.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(3));

        Assert.Equal(exit, get.ExitCode);
        Assert.Empty(Directory.GetFileSystemEntries(_folder));
    }

    [Fact]
    public async Task A_download_that_breaks_off_twice_fetches_only_the_rest()
    {
        await BreakOffInSecondFileAsync();
        string[] lists = [List("x", "y"), List("b", "c", "d")];
        await Assert.ThrowsAnyAsync<IOException>(() => DownloadAsync([.. lists, Json("c/x")[..^2]]));

        var requests = await DownloadAsync([.. lists, Json("/x"), Archive("y>x"), Archive("d/", "d/z")]);

        Assert.Equal(
            ["path=%2Fc%2Fx&offset=3", "path=%2Fc%2Fy&tar=true", "path=%2Fd&tar=true"],
            requests[2..].Select(request => request.Split(' ', '?')[2]));
        Assert.Equal(["a/b", "a/c/x", "d/z"], new[] { "b", "c/y", "d/z" }.Select(name => File.ReadAllText($"{Target}/{name}")));
        Assert.Equal([Target], Directory.GetFileSystemEntries(_folder));
    }

    [Fact]
    public async Task A_download_continues_by_itself_after_an_outage_of_more_than_a_minute()
    {
        var clock = new SkippingTimeProvider();

        var requests = await DownloadAsync([BrokenFile, .. Enumerable.Repeat(NoCopy, 6), .. Enumerable.Repeat("", 6), Json("name")], clock);

        Assert.Equal("long name", File.ReadAllText(Target));
        Assert.Contains("&offset=5 ", requests[^1]);
        Assert.InRange(clock.Elapsed, TimeSpan.FromMinutes(1), Outage.MaxDuration);
    }

    [Fact]
    public async Task A_download_gives_up_after_a_long_outage_and_does_not_blame_the_address()
    {
        var clock = new SkippingTimeProvider();

        var error = await Assert.ThrowsAsync<ClusterApiException>(() => DownloadAsync([BrokenFile], clock));

        Assert.InRange(clock.Elapsed, Outage.MaxDuration, Outage.MaxDuration + TimeSpan.FromSeconds(10));
        Assert.DoesNotContain("--host", Output.PeerErrors.Advise(error));
    }

    [Fact]
    public async Task A_download_waits_neither_before_its_first_byte_nor_for_content_that_always_breaks_at_one_place()
    {
        var clock = new SkippingTimeProvider();
        await Assert.ThrowsAsync<ClusterApiException>(() => DownloadAsync([NoCopy], clock));
        Assert.Equal(TimeSpan.Zero, clock.Elapsed);

        await Assert.ThrowsAnyAsync<IOException>(() => DownloadAsync([BrokenFile, .. Enumerable.Repeat(Json("name")[..^4], 3)], clock));
    }

    [Theory]
    [InlineData("content/b", "x", 2)]
    [InlineData("state-1", "x", 0)]
    [InlineData("other", "..", 1)]
    [InlineData("other", "caf\uFFFD", 1)]
    public async Task A_download_starts_again_if_it_cannot_be_continued_exactly(string changed, string listed, int lists)
    {
        await BreakOffInSecondFileAsync();
        File.WriteAllText($"{Directory.GetDirectories(_folder).Single()}/{changed}", "bad");

        await DownloadAsync([.. Enumerable.Repeat(List(listed), lists), Archive("a/", "a/b")]);

        Assert.Equal("a/b", File.ReadAllText(Assert.Single(Directory.GetFileSystemEntries(Target))));
        Assert.Equal([Target], Directory.GetFileSystemEntries(_folder));
    }

    [Fact]
    public void Two_running_downloads_do_not_share_a_directory()
    {
        using var first = StagingFolder.Open(Target, Cid);
        using var second = StagingFolder.Open(Target, Cid);

        Assert.NotEqual(first.Location, second.Location);
    }

    private static string Archive(params string[] entries) => Json(Encoding.ASCII.GetString(Pack(entries)));

    private static string List(params string[] names) => Stream(names.Select(name => $$"""{"result":{"name":"{{name}}"} }"""));

    private Task<IOException> BreakOffInSecondFileAsync()
    {
        var response = Archive("a/", "a/b", "a/c/", "a/c/x");
        return Assert.ThrowsAnyAsync<IOException>(() => DownloadAsync([response[..response.LastIndexOf("c/x", StringComparison.Ordinal)]]));
    }

    /// <summary>Runs a download that is kept however small it is, and returns its requests.</summary>
    private async Task<string[]> DownloadAsync(string[] responses, TimeProvider? clock = null)
    {
        await using var peer = new StubPeer(responses);
        var client = new ClusterClient([EndpointResolver.FromUrl(new($"http://127.0.0.1:{peer.Port}"), new())], new());
        using var staging = StagingFolder.Open(Target, Cid);
        var download = new Download(client, Ipld.Cid.Parse(Cid), "", staging, new(Target))
        {
            MinKeptBytes = 1,
            BytesPerRequest = 1,
            Clock = clock,
            NoteAsync = _ => Task.CompletedTask,
        };
        await download.RunAsync(default);
        return [.. peer.Requests];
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
