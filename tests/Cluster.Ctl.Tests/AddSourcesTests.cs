using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Cluster.Ctl.Commands;

namespace Cluster.Ctl.Tests;

/// <summary>Tests of what <c>add</c> sends and what it rejects: everything is either added or named.</summary>
public sealed class AddSourcesTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("add-").FullName;

    public void Dispose()
    {
        // .NET cannot delete a file whose name is not UTF-8.
        using var remove = Process.Start("rm", ["-rf", _folder]);
        remove.WaitForExit();
    }

    [Fact]
    public void Entries_are_listed_depth_first_by_the_bytes_of_their_names()
    {
        foreach (var name in new[] { "\U0001F600", "\uFF5E", "a/z", "a-b", "a.b", "Z", ".hidden", "a%20?#&=+ \"'\\" })
        {
            var path = Path.Combine(_folder, name);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, name);
        }

        File.CreateSymbolicLink(Path.Combine(_folder, "link"), "/nowhere");

        string[] expected = ["d", "d/Z", "d/a", "d/a/z", "d/a%20?#&=+ \"'\\", "d/a-b", "d/a.b", "d/link", "d/\uFF5E", "d/\U0001F600"];
        Assert.Equal(expected, FolderWalk.List(_folder, "d", new()).Select(file => file.Name));
        Assert.Contains("d/.hidden", FolderWalk.List(_folder, "d", new() { IncludesHidden = true }).Select(file => file.Name));
    }

    [Fact]
    public void A_very_deep_folder_is_listed_whole()
    {
        var path = _folder;
        for (var i = 0; i < 1500; i++)
            path += "/d";
        Directory.CreateDirectory(path);
        File.WriteAllText(path + "/f", "");

        Assert.Equal(1502, FolderWalk.List(_folder, "d", new()).Count());
    }

    [Theory]
    [InlineData("pipe", "it is a pipe")]
    [InlineData("socket", "it is a socket")]
    [InlineData("device", "it is a device")]
    [InlineData("not-utf8", "the name is not UTF-8")]
    public async Task What_cannot_be_added_is_named(string kind, string reason)
    {
        var path = kind == "device" ? "/dev/null" : Path.Combine(_folder, kind);
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        if (kind == "socket")
            socket.Bind(new UnixDomainSocketEndPoint(path));
        if (kind == "pipe")
            await ShellAsync($"mkfifo '{path}'");
        if (kind == "not-utf8")
            await ShellAsync($"touch \"$(printf '{_folder}/x\\377')\"");
        await using var peer = new StubPeer();

        var run = await CtlResult.OfAsync("--host", peer.Host, "add", "-r", kind == "device" ? path : _folder);

        Assert.Equal((1, ""), (run.Exit, run.Output));
        Assert.Contains(kind == "not-utf8" ? "x\uFFFD: " : path, run.Error, StringComparison.Ordinal);
        Assert.Contains(reason, run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_site_with_a_name_that_is_not_UTF8_is_not_called_empty()
    {
        await ShellAsync($"echo a >\"$(printf '{_folder}/x\\377')\"");
        await using var peer = new StubPeer(StubPeer.Json("""{"id":"1","name":"docs"}"""));

        var run = await CtlResult.OfAsync("--host", peer.Host, "sites", "publish", "docs", _folder);

        Assert.Equal(1, run.Exit);
        Assert.Contains("the name is not UTF-8", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("*.txt", "B.TXT a.txt")]
    [InlineData("?/*", "d/c.txt")]
    [InlineData(".*", ".e.txt")]
    [InlineData("*/", "d")]
    [InlineData("*.png", "*.png")]
    [InlineData("missing/*", "missing/*")]
    public void Wildcards_are_expanded_as_a_shell_does(string pattern, string expected)
    {
        Directory.CreateDirectory(_folder + "/d");
        foreach (var name in new[] { "a.txt", "B.TXT", "d/c.txt", ".e.txt" })
            File.WriteAllText($"{_folder}/{name}", name);

        Assert.Equal(expected.Split(' ').Select(name => $"{_folder}/{name}"), Platform.Wildcards.Expand($"{_folder}/{pattern}"));
    }

    [Fact]
    public async Task An_empty_path_is_not_the_root_folder()
    {
        var run = await CtlResult.OfAsync("add", "-r", "");

        Assert.Equal(1, run.Exit);
        Assert.EndsWith("error: one of the paths is empty\n", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Signs_in_paths_and_URLs_are_sent_as_they_are()
    {
        const string added = "{\"name\":\"x\",\"cid\":\"QmV4STRyo1dygxGhZcr877TQ1M9AZuXhfm6HrXjxW1TYNP\",\"size\":3}";
        var path = Path.Combine(_folder, "100%25 ?#&+.txt");
        await File.WriteAllTextAsync(path, "abc");
        await using var web = new StubPeer(StubPeer.Json("from the web"));
        var url = $"http://127.0.0.1:{web.Port}/a%20b?x=1&y=%2F";
        await using var peer = new StubPeer(StubPeer.Stream([added, added, added.Replace("\"x\"", "\"\"")]));

        var run = await CtlResult.OfAsync("--host", peer.Host, "add", "--nocopy", path, url);

        Assert.Equal((0, ""), (run.Exit, run.Error));
        var request = Assert.Single(peer.Requests);
        Assert.Contains("nocopy=true", request, StringComparison.Ordinal);
        Assert.Equal([path, url], Decoded(request, "Abspath-Encoded: ", '\r'));
        Assert.Equal(["100%25 ?#&+.txt", "a b"], Decoded(request, "filename=\"", '"'));
        Assert.Contains("from the web", request, StringComparison.Ordinal);
        Assert.StartsWith("GET /a%20b?x=1&y=%2F HTTP/1.1\r\n", Assert.Single(web.Requests), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("printf later 1<>f", true)]
    [InlineData("printf more >>f; touch -d 2020-01-01 f", true)]
    [InlineData(": >f", true)]
    [InlineData("printf later >g; mv g f", false)]
    public async Task A_file_that_changes_while_it_is_read_is_named(string change, bool fails)
    {
        await ShellAsync($"cd '{_folder}'; printf first >f; touch -d 2020-01-01 f");
        var sources = UploadSources.Open([$"{_folder}/f"], recursive: false, new(), new(), Stream.Null);
        await using var content = await (await sources.PartsAsync().SingleAsync()).Open(default);
        await content.ReadExactlyAsync(new byte[2]);

        await ShellAsync($"cd '{_folder}'; {change}");
        var rest = new StreamReader(content).ReadToEndAsync();

        if (fails)
            Assert.StartsWith($"{_folder}/f has changed", (await Assert.ThrowsAsync<CommandException>(() => rest)).Message);
        else
            Assert.Equal("rst", await rest);
    }

    private static IEnumerable<string> Decoded(string request, string before, char end) =>
        request.Split(before).Skip(1).Select(text => WebUtility.UrlDecode(text.Split(end)[0]));

    private static async Task ShellAsync(string command)
    {
        using var shell = Process.Start("sh", ["-c", command]);
        await shell.WaitForExitAsync();
        Assert.Equal(0, shell.ExitCode);
    }
}
