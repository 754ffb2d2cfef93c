using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.Testing.LocalIpfs;
using static Cluster.EndToEnd.Tests.Content.IpfsContent;
using static Cluster.EndToEnd.Tests.Deltas.TusCalls;

namespace Cluster.EndToEnd.Tests.Deltas;

/// <summary>Runs other people's programs, unchanged, against a peer behind each proxy that the manual describes.</summary>
[Trait("Category", "Long")]
public sealed class StockClientTests(StockClientTests.OnePeer shared) : IClassFixture<StockClientTests.OnePeer>
{
    private const string Endpoint = "/api/v1/tus";

    public static TheoryData<string> Proxies => ["nginx", "caddy", "traefik"];

    private PeerProcess Peer => shared.Cluster.Peer;

    [Theory, MemberData(nameof(Proxies))]
    public async Task Tus_js_client_keeps_its_upload_while_the_peer_restarts(string program)
    {
        await using var proxy = await StartProxyAsync(program, Peer.RestPort);
        using var tus = new TusCalls(proxy.Port, shared.AdminKey);
        var file = CreateFile(2_000_000);
        await File.WriteAllBytesAsync($"{shared.Folder}/film", file);
        var url = (await tus.CreateAsync(file.Length, endpoint: Endpoint + "/"))["Location"];
        await tus.PatchAsync(url, 0, file[..1_000_000]);
        await Peer.KillDaemonAsync();

        var options = new { uploadUrl = proxy.Url + url, holdsAtLock = true };
        var run = await tus.RunClientAsync(Endpoint, $"{shared.Folder}/film", options, () => Peer.StartDaemonAsync());

        Assert.Equal(1_000_000, run.Offsets.Min());
        Assert.Equal(await RunCtlAsync("add -Q film"), run.Cid);
    }

    [Theory, MemberData(nameof(Proxies))]
    public async Task Uppy_fills_two_folders_with_a_directory_and_brings_a_removed_file_back(string program)
    {
        await using var proxy = await StartProxyAsync(program, Peer.RestPort);
        await NpmInstaller.EnsureAsync(ClientFolder);
        string[] paths = ["alone.txt", "trip/monday/1.jpg", "trip/tuesday/1.jpg"];
        string[] folders = [$"{program}-first", $"{program}-second"];
        foreach (var folder in folders)
        {
            Write($"{folder}/readme", folder);
            await RunCtlAsync($"add -r --name {folder} {folder}");
            await DropAsync(folder);
        }

        await RunCtlAsync($"folder rm -r {folders[0]}/trip/monday");
        await DropAsync(folders[0]);

        foreach (var folder in folders)
        {
            foreach (var path in paths)
                Assert.Equal(path, await RunCtlAsync($"cat {folder}/{path}"));
        }

        Task DropAsync(string folder) => RunAsync(
            "node", [$"{ClientFolder}/uppy.mjs", $"{proxy.Url}/api/v1", shared.AdminKey, folder, $"{program}.json", .. paths]);
    }

    [Theory, MemberData(nameof(Proxies))]
    public async Task Rclone_wget_and_fsspec_get_every_file_of_each_version(string program)
    {
        await using var proxy = await StartProxyAsync(program, Peer.RestPort + PeerProcess.GatewayPortOffset);
        var python = await FindPythonAsync();
        var name = $"data-{program}";
        string[] paths = ["a&b: ü.csv", "http-log.csv", "run/index.html", "run/table.csv"];
        foreach (var text in (string[])["p = 0.51", "p = 0.04"])
        {
            // A date has whole seconds.
            var second = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
            await Eventually.HoldsAsync(() => DateTimeOffset.UtcNow.ToUnixTimeSeconds() > second);
            Array.ForEach(paths, path => Write($"{name}/{path}", text));
            await RunCtlAsync($"add -r --name {name} {name}");
            var printed = await RunCtlAsync($"link --files {name}");
            var link = proxy.Url + new Uri(printed.Split('\n').Single(static line => line.StartsWith("http"))).AbsolutePath;

            await RunAsync("rclone", ["--config", "/dev/null", "sync", "--http-url", link, ":http:", $"{name}-rclone"]);
            await RunAsync("wget", ["--no-proxy", "--mirror", "-np", "-nH", "--cut-dirs=2", "-P", $"{name}-wget", link]);
            const string Script = "import fsspec, sys; print(*(each.open().read() for each in fsspec.open_files(sys.argv[1], 'rt')))";

            Assert.Equal($"{text} {text} {text}", await RunAsync(python, ["-c", Script, $"{link}**/*.csv"]));
            Assert.Equal(paths.Select(path => $"{path} {text}"), ReadFiles($"{name}-rclone"));
            File.Delete($"{shared.Folder}/{name}-wget/index.html");
            Assert.Equal(paths.Select(path => $"{path} {text}"), ReadFiles($"{name}-wget"));
        }

        Assert.Contains("run/index.html hides the files beside it", await RunCtlAsync($"link {name}"));
    }

    [Fact]
    public async Task Of_two_uploads_that_must_not_replace_a_file_the_later_one_is_refused()
    {
        Write("inbox/readme", "");
        await RunCtlAsync("add -r --name inbox inbox");
        using var tus = new TusCalls(Peer.RestPort, shared.AdminKey);
        var terms = new { maxBytes = 9, file = new { folder = "inbox", path = "form", noReplace = true } };
        var signed = (string)(await Peer.CallAsync("UploadService/CreateUploadUrl", terms))["path"]!;
        var metadata = $"{Encode("folder", "inbox")},{Encode("filename", "form")},{Encode("noReplace", "true")}";
        var first = await tus.CreateAsync(1, "", signed);
        var second = await tus.CreateAsync(1, metadata);
        Assert.Equal(400, (await tus.CreateAsync(1, Encode("relativePath", "trip/1.jpg"), signed)).Status);

        Assert.Equal(204, (await tus.PatchAsync(first["Location"], 0, "1"u8.ToArray())).Status);

        Assert.Contains("PATH_CONFLICT", (await tus.PatchAsync(second["Location"], 0, "2"u8.ToArray())).Body);
        Assert.Equal(400, (await tus.CreateAsync(1, "", signed)).Status);
        Assert.Equal("1", await RunCtlAsync("cat inbox/form"));
    }

    [NginxFact]
    public async Task A_signed_URL_and_its_upload_keep_the_TLS_and_the_path_prefix_of_a_proxy()
    {
        await using var proxy = await StartProxyAsync("nginx", Peer.RestPort);
        string[] request = ["-H", $"Authorization: Bearer {shared.AdminKey}", "--json", """{"maxBytes": 5}"""];
        var url = (string)JsonNode.Parse(await CurlAsync([.. request, $"{proxy.PrefixedUrl}/api/v1/uploadUrls"]))!["url"]!;
        Assert.StartsWith($"{proxy.PrefixedUrl}/api/v1/upload?", url, StringComparison.Ordinal);

        var location = await CurlAsync(["-XPOST", "-HTus-Resumable: 1.0.0", "-HUpload-Length: 5", "-w%header{location}", url]);
        string[] patch = ["-XPATCH", "-HTus-Resumable: 1.0.0", "-HUpload-Offset: 0", "-HContent-Type: application/offset+octet-stream"];
        var cid = await CurlAsync([.. patch, "-dhello", "-w%header{upload-cid}", new Uri(new(url), location).AbsoluteUri]);

        Assert.Equal("hello", await RunCtlAsync($"cat {cid}"));

        Task<string> CurlAsync(string[] arguments) => RunAsync("curl", ["-fsSk", "--noproxy", "*", .. arguments]);
    }

    [Theory]
    [InlineData("POST", "Upload-Concat", "partial", "1.0.0", "parallelUploads")]
    [InlineData("POST", "Upload-Defer-Length", "1", "1.0.0", "uploadLengthDeferred")]
    [InlineData("POST", "Upload-Length", "5", "", "Tus-Resumable")]
    [InlineData("POST", "Upload-Length", "5", "1.0.0", "uploadDataDuringCreation")]
    [InlineData("POST", "Upload-Complete", "?0", "", "protocol")]
    [InlineData("PUT", "Content-Range", "bytes 0-0/5", "", "ranges")]
    [InlineData("PUT", "Upload-Length", "5", "1.0.0", "POST")]
    public async Task A_part_of_a_file_is_refused_with_advice(string method, string header, string value, string version, string advice)
    {
        var signed = (string)(await Peer.CallAsync("UploadService/CreateUploadUrl", new { maxBytes = 5 }))["url"]!;
        string[] headers = [$"-H{header}: {value}", $"-HTus-Resumable: {version}"];

        var response = await RunAsync("curl", ["-sS", "--noproxy", "*", $"-X{method}", .. headers, "-dx", "-w%{http_code}", signed]);

        Assert.Matches($"(?s){advice}.*(400|412)$", response);
    }

    [Fact]
    public async Task A_user_above_its_rate_gets_a_status_that_tus_clients_repeat()
    {
        using var tus = new TusCalls(Peer.RestPort, await Users.UserCommands.AddUserAsync(Peer, shared.AdminKey, "--rate 1 hasty"));

        var responses = await Task.WhenAll(Enumerable.Range(0, 60).Select(_ => tus.SendAsync("HEAD", $"{Endpoint}/absent")));

        Assert.Equal([404, 423], responses.Select(static response => response.Status).Distinct().Order());
    }

    private static Task<FrontProxy> StartProxyAsync(string program, int port)
    {
        var missing = new ProgramFactAttribute(program == "nginx" ? "/usr/sbin/nginx" : program, "rclone", "wget").Skip;
        Assert.SkipWhen(missing is not null, missing ?? "");
        return FrontProxy.StartAsync(program, port);
    }

    /// <summary>The Python of conda-forge, which has fsspec, follows that of the system in <c>PATH</c>.</summary>
    private static async Task<string> FindPythonAsync()
    {
        var folders = Environment.GetEnvironmentVariable("PATH")!.Split(Path.PathSeparator);
        foreach (var python in folders.Select(static folder => Path.Combine(folder, "python3")).Where(File.Exists))
        {
            if ((await PublishedPrograms.RunAsync(python, ["-c", "import fsspec, aiohttp"])).ExitCode == 0)
                return python;
        }

        Assert.Skip("Needs Python with fsspec and aiohttp.");
        return "";
    }

    private void Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName($"{shared.Folder}/{path}")!);
        File.WriteAllText($"{shared.Folder}/{path}", text);
    }

    private IEnumerable<string> ReadFiles(string directory) => Directory
        .EnumerateFiles($"{shared.Folder}/{directory}", "*", SearchOption.AllDirectories)
        .Select(path => $"{Path.GetRelativePath($"{shared.Folder}/{directory}", path)} {File.ReadAllText(path)}")
        .Order(StringComparer.Ordinal);

    private Task<string> RunCtlAsync(string command) =>
        RunAsync(PublishedPrograms.Ctl, ["--host", $"http://127.0.0.1:{Peer.RestPort}", "--key", shared.AdminKey, .. command.Split(' ')]);

    private async Task<string> RunAsync(string program, string[] arguments)
    {
        var (code, output) = await PublishedPrograms.RunAsync(program, arguments, shared.Folder);
        Assert.True(code == 0, $"{program} has ended with {code}: {output}");
        return output.Trim();
    }

    /// <summary>One peer with keys and a content gateway.</summary>
    public sealed class OnePeer : SharedCluster
    {
        protected override ClusterBuilder Builder => ClusterBuilder.Peers(1).WithKeys().WithGateway().WithKuboGateway();
    }
}
