using System.Text;
using Cluster.CommandLine;
using Cluster.Fuzzing;
using Cluster.Hosting;
using Cluster.Hosting.Stores;
using Cluster.Model.Configuration;
using Cluster.Service.Commands;
using DurableFiles;

namespace Cluster.Service.Tests.Stores;

public sealed class StoreRecordTests : IDisposable
{
    private readonly string _root = ServiceProcessFixture.NewFolder();
    private readonly Dictionary<string, string> _environment = [];
    private string _name = "peer";

    private StoreRecordFile Stores => new(Path.Combine(_root, _name));

    private ClusterConfiguration Configuration => ConfigurationLoader.Load(
        File.ReadAllText(Path.Combine(Stores.Folder, "service.json")),
        new ConfigurationContext { Folder = Stores.Folder, Environment = _environment });

    private string Pinset => StoreLocation.FromPinset(Configuration).Folder;

    private string? Fault => new StoreCheck(Configuration).FindFault()?.Description;

    private string Export => Path.Combine(_root, "pins.json");

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("crdt")]
    [InlineData("raft")]
    public async Task A_cleanup_and_the_copy_that_it_keeps_are_the_same_store(string mode)
    {
        await CreateAsync(mode);
        await RunAsync(0, "state", "cleanup", "-f");
        Assert.Null(Fault);

        Directory.Delete(Pinset, recursive: true);
        Directory.Move(Pinset + ".old.0", Pinset);
        Assert.Null(Fault);
    }

    [Fact]
    public async Task The_loss_of_a_pinset_that_the_previous_release_has_noted_outlasts_the_first_start()
    {
        await CreateAsync("crdt");
        var pinset = StoreLocation.FromPinset(Configuration);
        Stores.Update(record => record.WithStore(pinset.Name, record.Stores[pinset.Name] with { FollowsLoss = true }));

        Stores.Remember(pinset, isAdopted: true);

        Assert.True(EarlierCollections.WereWithheld(Stores.Read(), hasDefault: false, withIpfs: false));
    }

    [Theory]
    [InlineData("crdt", "import")]
    [InlineData("raft", "import")]
    [InlineData("crdt", "cleanup")]
    [InlineData("raft", "cleanup")]
    public async Task A_missing_pinset_is_not_exported_but_can_be_replaced_and_stays_closed(string mode, string command)
    {
        await CreateAsync(mode);
        Stores.Update(static record => record with { IsClosed = true });
        Directory.Move(Pinset, Pinset + ".away");
        Assert.Contains($"is missing from {Pinset}", await RunAsync(1, "state", "export", "-f", Export));
        Assert.Contains("problem [stores]", await RunAsync(1, "doctor"));

        await RunAsync(0, command == "import" ? ["state", command, "-f", Export] : ["state", command, "-f"]);
        Assert.Null(Fault);
        Assert.True(Stores.Read().IsClosed);

        Directory.Delete(Pinset, recursive: true);
        Directory.Move(Pinset + ".away", Pinset);
        Assert.Contains("is not the one", Fault);
    }

    [Fact]
    public async Task A_store_may_move_but_a_copy_that_stayed_behind_does_not_stand_in_for_it()
    {
        await CreateAsync("crdt");
        Directory.Move(Stores.Folder, Path.Combine(_root, _name = "moved peer"));
        Assert.Null(Fault);
        var (local, disk) = (Pinset, Directory.CreateDirectory(Path.Combine(_root, "disk")).FullName);
        _environment["CLUSTER_PEBBLE_FOLDER"] = disk;
        Directory.Move(local, Path.Combine(disk, "consensus"));
        Assert.Null(Fault);
        Stores.Remember(StoreLocation.FromPinset(Configuration), isAdopted: true);

        Directory.Move(Pinset, local);

        Assert.Equal($"the pinset is missing from {disk}/consensus", Fault);
        Assert.Contains($"Its stores are: {disk}/consensus", await RunAsync(1, "stores", "replace", disk[..^1]));
        await RunAsync(0, "stores", "replace", disk + "/");
        Assert.Null(Fault);
    }

    [Fact]
    public async Task A_running_check_notices_that_the_record_has_vanished_with_the_store()
    {
        await CreateAsync("crdt");
        var check = new StoreCheck(Configuration);
        check.Require();
        Directory.Delete(Stores.Folder, recursive: true);
        Assert.Throws<StartupException>(check.Require);
    }

    [Theory]
    [InlineData("")]
    [InlineData("{}")]
    [InlineData("""{"version":2,"stores":{}}""")]
    [InlineData("""{"version":1,"stores":{"raft":null}}""")]
    public async Task A_damaged_record_does_not_pass_for_a_first_start(string text)
    {
        await RunAsync(0, "init");
        await File.WriteAllTextAsync(Stores.Location, text);
        Assert.Contains(Stores.Location, Assert.Throws<StartupException>(() => Fault).Message);
    }

    [Fact]
    public void A_record_survives_an_editor_and_any_other_input_is_read_or_rejected()
    {
        var record = StoreRecord.Empty.WithStore("ipfs", new("/mnt/größer", "1") { IsAdopted = true }) with { IpfsDaemon = new("id") };
        var text = record.ToJson();
        Assert.Equal(text, StoreRecord.Parse([0xFF, 0xFE, .. Encoding.Unicode.GetBytes(text.ReplaceLineEndings("\r\n"))]).ToJson());
        FuzzRunner.Run(Fuzz, [Encoding.UTF8.GetBytes(text)], 3000, seed: 1);

        static void Fuzz(ReadOnlySpan<byte> input)
        {
            var bytes = input.ToArray();
            Assert.True(Record.Exception(() => StoreRecord.Parse(bytes)) is null or FormatException);
        }
    }

    [MountFact]
    public void A_write_to_a_full_disk_leaves_the_old_file_and_nothing_else()
    {
        using var disk = SmallDisk.Mount(1 << 20);
        var path = Path.Combine(disk.Folder, "file");
        AtomicFile.WriteText(path, "old");

        Assert.Throws<IOException>(() => AtomicFile.Write(path, new byte[2 << 20]));

        Assert.Equal("old", File.ReadAllText(Assert.Single(Directory.GetFiles(disk.Folder))));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(path));
    }

    private async Task CreateAsync(string mode)
    {
        await RunAsync(0, "init", "--randomports", "--consensus", mode);
        await File.WriteAllTextAsync(Export, """{"cid":"bafkqaaa"}""");
        await RunAsync(0, "state", "import", "-f", Export);
        Stores.Remember(StoreLocation.FromPinset(Configuration), isAdopted: true);
    }

    private async Task<string> RunAsync(int exitCode, params string[] arguments)
    {
        var output = new StringWriter();
        string[] line = ["--config", Stores.Folder, "--loglevel", "error", .. arguments];
        var code = await CommandLineRunner.RunAsync(
            ServiceProgram.Create(), line, new StandardStreams(output, output, TextReader.Null, _environment), default);
        Assert.True(code == exitCode, output.ToString());
        return output.ToString();
    }
}
