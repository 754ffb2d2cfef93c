using System.Diagnostics;
using System.Security.Cryptography;
using Cluster.Backup.Tests;
using Cluster.EndToEnd.Tests.Clusters;

namespace Cluster.EndToEnd.Tests;

/// <summary>
/// The client for Windows under Wine, against a real peer. <c>CLUSTER_WINDOWS_CLIENT</c> names the file to test, such as that of a release.
/// Without it, the test publishes the client as a release does.
/// </summary>
[Trait("Category", "Long")]
public sealed class WindowsClientTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("wine-").FullName;
    private string _client = "";
    private string _url = "";

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    // The server of this test's Wine prefix would stay for some seconds, and write into the folder.
    public async ValueTask DisposeAsync() => await RunAsync($"wineserver -k; wineserver -w; rm -rf '{_folder}'");

    [ProgramFact("wine", "wineserver", "ipfs")]
    public async Task The_Windows_client_adds_gets_publishes_and_shows_statuses()
    {
        _client = RepositoryPaths.FromVariable("CLUSTER_WINDOWS_CLIENT") ?? await PublishAsync();
        await using var cluster = await ClusterBuilder.Peers(1).WithGateway().StartAsync();
        var peer = cluster.Members[0].Peer;
        _url = $"http://127.0.0.1:{peer.RestPort}";
        await RunAsync("mkdir -p site/css site/empty && echo '<h1>Grüße</h1>' >site/index.html && echo a >site/css/é.css");
        await RunAsync("echo b >site/.env");
        await File.WriteAllBytesAsync($"{_folder}/site/data.bin", [.. "\n\r\n\u001a"u8, .. RandomNumberGenerator.GetBytes(1 << 20)]);
        await RunAsync("linux users add --role admin root && linux keys create root >key");

        Assert.Contains($"Logged in to {_url} as root", await RunAsync($"windows login {_url} <key"));
        var cid = await RunAsync(@"windows add -Q -r --wait '.\site\'");
        Assert.Equal(await RunAsync("linux add -Q -r site"), cid);
        Assert.Equal(await RunAsync("linux add -Q -r site/*"), await RunAsync(@"windows add -Q -r 'site\*'"));
        Assert.Contains("PINNED", await RunAsync($"windows status ipfs://{cid}"));
        Assert.EndsWith(" 2 é.css", await RunAsync($"windows ls {cid}/css"));

        await RunAsync($@"mkdir out && windows get -o 'out\copy' {cid} && diff -r -x .env site out/copy");
        await RunAsync($"windows cat {cid}/data.bin | cmp - site/data.bin");
        await RunAsync($"echo first >log && windows cat {cid}/css/é.css >>log && printf 'first\\na\\n' | cmp - log");
        Assert.Equal("141", await RunAsync($"windows cat {cid}/data.bin | head -c 0; echo ${{PIPESTATUS[0]}}"));
        await SaveForbiddenNamesAsync();
        await InterruptAsync();
        await ManageAsync(cid);

        await RunAsync("linux sites add --host docs.example.org docs");
        Assert.Contains(" is live: ", await RunAsync(@"windows sites publish docs '.\site'"));
        await RunAsync("linux sites publish docs site 2>&1 | grep 'no version was added'");

        // A change of this size passes through a temporary file.
        await RunAsync("head -c 300000 /dev/urandom >site/more.bin");
        Assert.Contains("sent 300 kB of 1.3 MB", await RunAsync(@"windows sites publish docs '.\site' 2>&1"));
        await RunAsync("linux sites publish --full docs site 2>&1 | grep 'no version was added'");
    }

    [ProgramFact("wine", "wineserver", "ipfs")]
    public async Task The_Windows_client_shares_a_backup_location_with_the_one_for_Linux()
    {
        _client = RepositoryPaths.FromVariable("CLUSTER_WINDOWS_CLIENT") ?? await PublishAsync();
        await using var cluster = await ClusterBuilder.Peers(1).StartAsync();
        _url = $"http://127.0.0.1:{cluster.Members[0].Peer.RestPort}";
        await RunAsync("head -c 40M /dev/urandom >kept && head -c 20M /dev/urandom >dropped");
        var kept = await RunAsync("linux add -Q --wait kept");
        var dropped = await RunAsync("linux add -Q --wait dropped");

        Assert.Contains("2 pins saved", await RunAsync(Backup("create")));
        Assert.EndsWith("; 0 B were new.", await RunAsync("linux backup create --cache cache 'my disk/Grüße'"));
        Assert.Equal(await RunAsync("linux backup ls 'my disk/Grüße'"), await RunAsync(Backup("ls")));
        await RunAsync($"linux pin rm {dropped} && {Backup("create")}");
        Assert.StartsWith("Removed 2 backups and kept 1", await RunAsync(Backup("prune --keep 1")));

        await RunAsync("""printf rotten | dd of="$(ls -S my*/*/packs/*/* | sed -n 1p)" bs=1 seek=999 conv=notrunc""");
        await RunAsync($"{Backup("verify --read-data")}; [ $? = 3 ]");
        Assert.Contains("is replaced by what was still good", await RunAsync($"{Backup("verify --repair")} 2>&1; {Backup("create")}"));
        Assert.EndsWith("1 pin, all content is intact", await RunAsync(Backup("verify --read-data")));

        await using var fresh = await ClusterBuilder.Peers(1).StartAsync();
        _url = $"http://127.0.0.1:{fresh.Members[0].Peer.RestPort}";
        Assert.StartsWith("Restored 1 pin", await RunAsync(Backup("restore")));
        await RunAsync($"linux cat {kept} | cmp - kept");
        Assert.Empty(await RunAsync("find my*/*/{locks,tmp} prefix/drive_c/users/*/AppData/Local/ipfs-cluster-backup -type f"));

        string Backup(string command) => $@"windows --host {_url} backup {command} '.\my disk\Grüße\'";
    }

    /// <summary>Both clients are trimmed, which could remove parts of the SDK that the tests of the library still have.</summary>
    [ProgramFact("wine", "wineserver", "ipfs", "weed")]
    public async Task Each_client_restores_from_a_backup_that_the_other_has_written_to_S3()
    {
        _client = RepositoryPaths.FromVariable("CLUSTER_WINDOWS_CLIENT") ?? await PublishAsync();
        await using var cluster = await ClusterBuilder.Peers(1).StartAsync();
        _url = $"http://127.0.0.1:{cluster.Members[0].Peer.RestPort}";
        using var server = new SeaweedServer();
        await server.StartAsync($"{_folder}/weed");
        var windows = $"windows --host {_url}";

        foreach (var (writer, reader) in new[] { (windows, "linux"), ("linux", windows) })
        {
            var cid = await RunAsync("head -c 1M /dev/urandom | linux add -Q --wait -");
            await BackupAsync(writer, "create");
            await RunAsync($"linux pin rm {cid}");
            Assert.Contains("kept 1", await BackupAsync(writer, "prune --keep 1"));
            Assert.EndsWith("all content is intact", await BackupAsync(reader, "verify --read-data"));
            Assert.StartsWith("Restored 1 pin with 1.0 MB", await BackupAsync(reader, "restore --merge"));
        }

        Task<string> BackupAsync(string client, string command) =>
            RunAsync($"{server.Variables} XDG_CACHE_HOME=$PWD/cache {client} backup {command} s3://backups/cluster");
    }

    private async Task SaveForbiddenNamesAsync()
    {
        await RunAsync(@"mkdir odd && cd odd && for name in 'a:b' aux.txt README readme '..\up' end.; do echo ""$name"" >""$name""; done");
        var cid = await RunAsync("ln -s README odd/link && linux add -Q -r --hidden odd");

        var notes = await RunAsync($"windows get -o saved {cid} 2>&1");

        string[] expected = ["%61ux.txt", "..%5Cup", "README", "a%3Ab", "end%2E", "link", "readme (2)"];
        Assert.Equal(expected, Directory.GetFiles($"{_folder}/saved").Select(Path.GetFileName).Order(StringComparer.Ordinal));
        Assert.Equal("readme\n", await File.ReadAllTextAsync($"{_folder}/saved/readme (2)"));
        Assert.Equal(6, notes.Split("note: ").Length - 1);
    }

    /// <summary>Presses Ctrl-C on a terminal as soon as the client prints an event, which shows that it is running.</summary>
    private async Task InterruptAsync()
    {
        await File.WriteAllTextAsync($"{_folder}/watch", $"trap : INT; wine '{_client}' events --cursor oldest >events; echo $? >code");
        await RunAsync(@"until [ -s events ]; do sleep 0.2; done | { cat; printf '\3'; } | script -qec '. ./watch' /dev/null");

        // Wine passes on the lowest byte of STATUS_CONTROL_C_EXIT.
        Assert.Equal($"{0x3A}", await RunAsync("cat code"));
    }

    /// <summary>Runs commands of each other group, because trimming the client can remove code that only one of them needs.</summary>
    private async Task ManageAsync(string cid)
    {
        (string Change, string List, string Expected)[] changes =
        [
            ($"pin add --no-status --name Grüße {cid}", $"pin ls {cid}", "Grüße"),
            ("users add --max-bytes 20GB alice", "users ls", "alice"),
            ("keys create --label laptop alice", "keys ls alice", "laptop"),
            ($"webhooks add --type pin.degraded alerts {_url}/hook", "webhooks ls", "alerts"),
            ("sites add --host blog.example.org blog", "sites ls", "blog.example.org"),
            ("deny add --reason ticket $(echo denied | linux add -Q -)", "deny ls", "ticket"),
        ];
        foreach (var (change, list, expected) in changes)
            Assert.Contains(expected, await RunAsync($"windows {change} >&2 && windows {list}"));

        foreach (var command in new[] { "version", "peers ls", $"--enc json pin ls {cid}", "rebalance plan", "completion bash" })
            Assert.Equal(await RunAsync("linux " + command), (await RunAsync("windows " + command)).ReplaceLineEndings());
        Assert.Contains("1 of 1 online", await RunAsync("windows health summary"));
    }

    private async Task<string> PublishAsync()
    {
        string[] options = ["-c", "Release", "-v", "quiet", "-p:TargetSystem=win-x64", $"-p:PublishDir={_folder}/client/"];
        var (code, output) = await PublishedPrograms.RunAsync("dotnet", ["publish", "deploy/client", .. options]);
        Assert.True(code == 0, output);
        return $"{_folder}/client/ipfs-cluster-ctl.exe";
    }

    /// <summary>Runs a shell command that must succeed, in which "windows" and "linux" are the two clients. Returns its output.</summary>
    private async Task<string> RunAsync(string command)
    {
        var script = $$"""
            windows() { wine '{{_client}}' "$@"; }
            linux() { '{{PublishedPrograms.Ctl}}' --host {{_url}} --key "$(cat key 2>/dev/null)" "$@"; }
            { {{command}}; } >output 2>errors
            """;
        var start = new ProcessStartInfo("bash", ["-c", script]) { WorkingDirectory = _folder };
        start.Environment["LC_ALL"] = "C.UTF-8";
        start.Environment["WINEPREFIX"] = $"{_folder}/prefix";
        start.Environment["WINEDEBUG"] = "-all";

        // Without this, a new prefix offers to download Mono and Gecko.
        start.Environment["WINEDLLOVERRIDES"] = "mscoree,mshtml=";
        start.Environment.Remove("IPFS_CLUSTER_LOGIN");
        using var shell = Process.Start(start)!;
        await shell.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(5));
        string Read(string name) => File.Exists($"{_folder}/{name}") ? File.ReadAllText($"{_folder}/{name}").Trim() : "";
        Assert.True(shell.ExitCode == 0, $"{command}: exit code {shell.ExitCode}\n{Read("output")}\n{Read("errors")}");
        return Read("output");
    }
}
