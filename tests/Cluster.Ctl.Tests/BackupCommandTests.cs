using System.Text.Json.Nodes;

namespace Cluster.Ctl.Tests;

/// <summary>
/// The commands that need no peer, on a copy of the sample backup. The end-to-end tests have <c>create</c> and <c>restore</c>.
/// </summary>
public sealed class BackupCommandTests : IDisposable
{
    /// <summary>The directory in the second backup of the sample of format 2. Its file <c>late.txt</c> has a pack of its own.</summary>
    private const string Docs = "bafybeif3tp6tn6bzjs6mwlmdxyadcskahwgvhnmqekn5zleprwxnl7nyim";

    private readonly string _folder = Directory.CreateTempSubdirectory("ctl-backup-").FullName;
    private readonly string _location;

    public BackupCommandTests()
    {
        _location = Path.Combine(_folder, "format-1");
        var sample = Path.Combine(RepositoryPaths.Root, "tests", "data", "backups");
        foreach (var file in Directory.GetFiles(sample, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(_folder, Path.GetRelativePath(sample, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }
    }

    private string Encrypted => Path.Combine(_folder, "format-2");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Ls_lists_the_backups_and_the_pins_of_one()
    {
        var backup = JsonNode.Parse((await RunAsync("--enc=json", "backup", "ls", _location)).Output)!;
        Assert.Equal((11, 1), ((int)backup["pins"]!, (int)backup["pending"]!));
        Assert.Matches(
            $"^ID +TIME +PINS +FAILED +PENDING +SIZE +CLUSTER\n{backup["id"]} ",
            (await RunAsync("backup", "ls", _location)).Output);

        var pins = (await RunAsync("backup", "ls", "--id", (string)backup["id"]!, _location)).Output.TrimEnd().Split('\n');
        Assert.Equal(12, pins.Length);
        Assert.Matches(@"^Qm\w+ +saved +file$", pins[1]);
        Assert.Matches(@"^bafk\w+ +pending +pending$", pins[^1]);
    }

    [Theory]
    [InlineData("backup verify", "11 pins, 10 with all blocks, 1 pending and not saved")]
    [InlineData("backup verify --read-data", "11 pins, 10 intact, 1 pending and not saved")]
    [InlineData("--enc=json backup verify", "\"pins\":11,\"saved\":10,\"failed\":0,\"pending\":1,\"removed\":0}")]
    public async Task Verify_counts_a_pending_pin_neither_as_intact_nor_as_a_failure(string command, string ending)
    {
        var result = await RunAsync([.. command.Split(' '), _location]);

        Assert.Equal(0, result.Exit);
        Assert.EndsWith(ending + "\n", result.Output);
    }

    [Fact]
    public async Task Lost_content_is_named_with_exit_code_3_and_stops_a_prune()
    {
        Assert.Equal(0, (await RunAsync("backup", "verify", "--read-data", _location)).Exit);
        Assert.StartsWith("Removed 0 backups and kept 1", (await RunAsync("backup", "prune", "--keep", "1", _location)).Output);
        Directory.Delete(Path.Combine(_location, "packs"), recursive: true);

        var verified = await RunAsync("backup", "verify", _location);

        Assert.Equal(3, verified.Exit);
        Assert.Matches(@"^Qm\w+ failed: in \S+, the backup lacks the block Qm\w+\n", verified.Output);
        Assert.EndsWith("11 pins, 10 with missing content, 1 pending and not saved\n", verified.Output);
        Assert.Equal(3, (await RunAsync("backup", "prune", "--keep", "1", _location)).Exit);
    }

    [Fact]
    public async Task The_sample_of_format_2_is_verified_listed_and_extracted_with_its_key()
    {
        Assert.EndsWith("1 pin, all content is intact\n", (await RunWithKeyAsync("verify", "--read-data")).Output);
        Assert.Contains("\nWould remove 1 backup and keep 1", (await RunWithKeyAsync("prune", "--dry-run", "--keep-daily", "1")).Output);
        Assert.Matches(@"^\w+ 6 hello.txt\n\w+ 5 late.txt\n\w+ \d+ link\n\w+ - sub/\n$", (await RunWithKeyAsync("ls", Docs)).Output);

        Assert.Equal(0, (await RunWithKeyAsync("get", Docs, "-o", $"{_folder}/docs")).Exit);
        Assert.Equal(0, (await RunWithKeyAsync("get", $"{Docs}/sub/long.txt", "-o", _folder)).Exit);

        Assert.Equal("hello\n", await File.ReadAllTextAsync($"{_folder}/docs/link"));
        Assert.Equal(new string('x', 140_000), await File.ReadAllTextAsync($"{_folder}/long.txt"));
        Assert.Contains("has no entry", (await RunWithKeyAsync("ls", $"{Docs}/hello.txt/below")).Error);
    }

    [Fact]
    public async Task Get_names_a_lost_file_and_saves_the_others()
    {
        new DirectoryInfo(Encrypted).GetFiles("*.car.age", SearchOption.AllDirectories).MinBy(file => file.Length)!.Delete();

        var result = await RunWithKeyAsync("get", Docs, "-o", $"{_folder}/docs");

        Assert.Equal(3, result.Exit);
        Assert.StartsWith($"{Docs}/late.txt lost\n", result.Output);
        Assert.Equal(["hello.txt", "link", "sub"], Directory.GetFileSystemEntries($"{_folder}/docs").Select(Path.GetFileName).Order());
        Assert.Equal(3, (await RunWithKeyAsync("get", $"{Docs}/late.txt", "-o", _folder)).Exit);
    }

    [Theory]
    [InlineData(true, "the key is wrong")]
    [InlineData(false, "cannot be used")]
    public async Task A_wrong_key_file_is_named_as_the_cause(bool isKey, string advice)
    {
        await File.WriteAllTextAsync(Encrypted + ".key", isKey ? Backup.AgeKey.Generate().ToFileText(default) : "password");
        Assert.Contains(advice, (await RunWithKeyAsync("ls")).Error);
    }

    [Fact]
    public async Task Every_key_of_a_file_is_tried_and_the_fitting_one_also_writes()
    {
        var own = (await File.ReadAllLinesAsync(Encrypted + ".key")).Single(line => line.StartsWith("AGE"));
        var other = Backup.AgeKey.Generate().ToFileText(default);
        await File.WriteAllTextAsync(Encrypted + ".key", $"AGE-SECRET-KEY-PQ-1QQ\n{other}\uFEFF{own}");
        Assert.StartsWith("Removed 1 backup", (await RunWithKeyAsync("prune", "--keep", "1")).Output);

        await File.WriteAllTextAsync(Encrypted + ".key", own);
        var verified = await RunWithKeyAsync("verify", "--read-data");
        Assert.Equal((0, ""), (verified.Exit, verified.Error));
    }

    [Theory]
    [InlineData("create --encrypt --key-file SECRET LOCATION.new", "takes a path")]
    [InlineData("create --encrypt --key-file RECIPIENT LOCATION.new", "takes a path")]
    [InlineData("create --names-secret HEX LOCATION", "takes a path")]
    [InlineData("restore --names-secret HEX LOCATION", "takes a path")]
    [InlineData("HEX", "7777...")]
    [InlineData("ls HEX", "7777...")]
    [InlineData("create --encrypt=HEX LOCATION", "7777...")]
    [InlineData("ls SECRET", "AGE-SECRET-KEY-...")]
    [InlineData("ls --id SECRET LOCATION", "AGE-SECRET-KEY-...")]
    [InlineData("create --encrypt=SECRET LOCATION", "AGE-SECRET-KEY-...")]
    [InlineData("ls sftp://me:HEX@host/path", "sftp://me:...@host/path")]
    public async Task A_secret_in_the_wrong_place_is_refused_and_not_printed(string arguments, string advice)
    {
        await using var peer = new StubPeer();
        var key = Backup.AgeKey.Generate();
        var (secret, hex) = (key.ToFileText(default).Split('\n')[2], new string('7', 64));
        var words = arguments.Replace("HEX", hex).Replace("SECRET", secret).Replace("RECIPIENT", key.Recipient).Split(' ');

        var result = await RunAsync(["--host", peer.Host, "backup", .. words.Select(word => word.Replace("LOCATION", _location))]);

        Assert.Contains(advice, result.Error);
        Assert.DoesNotMatch($"{secret}|{hex}", result.Output + result.Error);
        Assert.Empty(peer.Requests);
    }

    [Fact]
    public async Task Unlimited_counts_and_shares_of_the_data_are_accepted()
    {
        Assert.StartsWith("Removed 0 backups and kept 2", (await RunWithKeyAsync("prune", "--keep", "unlimited")).Output);
        Assert.Contains("A random 10% of the data was read", (await RunWithKeyAsync("verify", "--read-data-subset", "10%")).Output);
    }

    [Theory]
    [InlineData("""{"completeTime": "2999-01-01T00:00:00Z"}""", "its age is unknown")]
    [InlineData("{}", "its age is unknown")]
    [InlineData("""{"partial": true}""", "none has been complete")]
    public async Task The_summary_gives_no_age_for_a_backup_from_the_future(string backup, string text)
    {
        await using var peer = new StubPeer(StubPeer.Json($$"""{"verdict": "VERDICT_HEALTHY", "backup": {{backup}} }"""));
        Assert.Contains(text, (await RunAsync("--host", peer.Host, "health", "summary")).Output);
    }

    [Theory]
    [InlineData("verify --read-data-subset 0% LOCATION", "such as 10%")]
    [InlineData("ls ENCRYPTED", "is encrypted")]
    [InlineData("create --encrypt --key-file ENCRYPTED.new ENCRYPTED", "does not exist")]
    [InlineData("create --encrypt LOCATION.new", "needs --key-file")]
    [InlineData("create --encrypt --key-file LOCATION.new/key LOCATION.new", "is inside the location")]
    [InlineData("ls --key-file LOCATION ENCRYPTED", "is a directory")]
    [InlineData("create --key-file LOCATION.key LOCATION.new", "there is no key file")]
    [InlineData("restore --key-file ENCRYPTED.key LOCATION", "is not encrypted")]
    [InlineData("create --names-secret ENCRYPTED.key LOCATION", "64 hexadecimal digits")]
    [InlineData("create --if-missing stop LOCATION", "takes warn, refuse or accept")]
    [InlineData("verify --read-data-subset 13/12 LOCATION", "such as 1/12")]
    [InlineData("prune --keep 1 --keep-daily -1 LOCATION", "must not be negative")]
    [InlineData("get LOCATION", "one CID")]
    [InlineData("create", "give one location")]
    [InlineData("verify LOCATION LOCATION", "give one location")]
    [InlineData("ls ftp://host/path", "is not a location")]
    [InlineData("ls LOCATION/absent", "has no finished backup")]
    [InlineData("ls LOCATION/packs", "holds no backup, but other files")]
    [InlineData("ls --id 1 LOCATION", "has no backup \"1\"")]
    [InlineData("prune LOCATION", "give --keep")]
    [InlineData("create --warn-after -1h LOCATION", "must not be negative")]
    [InlineData("restore LOCATION report.txt", "is not a CID")]
    [InlineData("restore --user= LOCATION", "--user needs")]
    [InlineData("restore --rmin 3 --rmax 2 LOCATION", "must not be above")]
    public async Task A_mistake_gets_advice_before_any_peer_is_asked(string arguments, string advice)
    {
        await using var peer = new StubPeer();

        var words = arguments.Split(' ').Select(word => word.Replace("LOCATION", _location).Replace("ENCRYPTED", Encrypted));
        var result = await RunAsync(["--host", peer.Host, "backup", .. words]);

        Assert.Equal(1, result.Exit);
        Assert.Contains(advice, result.Error);
        Assert.Empty(peer.Requests);
    }

    [Fact]
    public async Task A_full_restore_into_a_cluster_with_pins_needs_merge()
    {
        await using var peer = new StubPeer(StubPeer.Json("""{"pinCount": "2"}"""));

        var result = await RunAsync("--host", peer.Host, "backup", "restore", _location);

        Assert.Equal(1, result.Exit);
        Assert.Contains("has 2 pins already", result.Error);
    }

    [MountFact]
    public async Task A_full_cache_is_named_with_the_option_that_moves_it_and_does_not_stop_a_prune()
    {
        using var disk = SmallDisk.Mount(4096);
        disk.Fill(4096);

        var result = await RunWithKeyAsync("get", Docs, "--cache", disk.Folder, "-o", Path.Combine(_folder, "saved"));

        Assert.Equal(1, result.Exit);
        Assert.Contains($"{disk.Folder} is full. Name a directory on another one with --cache", result.Error);
        Assert.Equal(0, (await RunWithKeyAsync("prune", "--keep-last", "2", "--cache", disk.Folder)).Exit);
    }

    private Task<CtlResult> RunWithKeyAsync(string command, params string[] arguments) => CtlResult.OfAsync(
        ["backup", command, Encrypted, .. arguments],
        new Dictionary<string, string> { ["XDG_CACHE_HOME"] = _folder, ["CLUSTER_BACKUP_KEY_FILE"] = Encrypted + ".key" });

    private Task<CtlResult> RunAsync(params string[] arguments) =>
        CtlResult.OfAsync(arguments, new Dictionary<string, string> { ["XDG_CACHE_HOME"] = _folder });
}
