using System.Diagnostics;
using Cluster.Testing.LocalIpfs;

namespace Cluster.Service.Tests;

/// <summary>The program on configuration folders of v1.1.6 (<c>tests/data/golden/files/folders</c>).</summary>
public sealed class TakeoverTests : IDisposable
{
    private readonly string _folder = ServiceProcessFixture.NewFolder();

    private static string Samples => GoldenFiles.GetCommittedPath("files", "folders");

    [Theory]
    [InlineData("pebble")]
    [InlineData("leveldb")]
    [InlineData("badger")]
    [InlineData("badger3")]
    [InlineData("raft")]
    public async Task A_state_command_sees_the_pinset_of_v1_1_6(string sample)
    {
        await UnpackAsync(sample);
        var file = Path.Combine(_folder, "out.json");
        await RunAsync(0, $"took over 5 pins of v1.1.6 from {_folder}/{sample}", "state", "export", "-f", file);
        Assert.Equal(Expected(sample), (await File.ReadAllLinesAsync(file)).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_second_export_has_what_v1_1_6_has_changed_in_Raft_mode_since_the_first()
    {
        await UnpackAsync("raft");
        var file = Path.Combine(_folder, "out.json");
        await RunAsync(0, "took over 5 pins", "state", "export", "-f", file);
        var raft = Path.Combine(_folder, "raft");
        Directory.Delete(Path.Combine(raft, "snapshots"), recursive: true);
        var other = Path.Combine(Samples, "raft-gone-back.tar.xz");
        using (var tar = Process.Start("tar", ["-xJf", other, "-C", raft, "--wildcards", "--transform", "s,.*raft.old.0/,,", "*raft.old.0/*"]))
            await tar.WaitForExitAsync();

        await RunAsync(0, "took over 1 pins", "state", "export", "-f", file);
        Assert.Single(await File.ReadAllLinesAsync(file));
    }

    [Fact]
    public async Task Data_that_is_not_understood_is_refused_and_the_advice_works()
    {
        await UnpackAsync("pebble");
        File.Move(Path.Combine(_folder, "pebble", "marker.format-version.000011.024"), Path.Combine(_folder, "pebble", "marker.format-version.000012.099"));
        await RunAsync(1, $"ipfs-cluster-service --config {_folder} state import -f pins.json", "state", "export");
        await RunAsync(0, "stays as it is and is not used any more", "state", "import", "-f", Path.Combine(Samples, "pebble.jsonl"));
        var file = Path.Combine(_folder, "out.json");
        await RunAsync(0, "successfully exported", "state", "export", "-f", file);
        Assert.Equal(Expected("pebble"), (await File.ReadAllLinesAsync(file)).Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData(3, "\"upgrade\" is not a command of \"ipfs-cluster-service state\": the data is upgraded at the next start: use \"ipfs-cluster-service daemon\"", "state", "upgrade")]
    [InlineData(1, "it is an option of the daemon: ipfs-cluster-service daemon --tracing", "--tracing", "daemon")]
    public Task A_former_command_names_the_one_of_today(int exitCode, string advice, params string[] arguments) => RunAsync(exitCode, advice, arguments);

    [Fact]
    public async Task A_cleanup_is_not_undone_by_the_old_data()
    {
        await UnpackAsync("pebble");
        await RunAsync(0, $"the data of v1.1.6 in {_folder}/pebble stays as it is", "state", "cleanup", "-f");
        await RunAsync(0, "the pinset is empty: nothing was exported", "state", "export");
    }

    [Fact]
    public async Task A_takeover_that_is_killed_is_repeated()
    {
        await UnpackAsync("pebble-large");
        var file = Path.Combine(_folder, "out.json");
        await using (var export = ServiceProcessFixture.Start(_folder, ["state", "export", "-f", file]))
        {
            using var begun = new FileSystemWatcher(_folder, "*.unfinished");
            var exited = export.ExitAsync();
            var seen = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            begun.Created += (_, _) => seen.TrySetResult();
            begun.EnableRaisingEvents = true;
            await Task.WhenAny(seen.Task, exited);
            if (!exited.IsCompleted)
                export.Signal(ServiceProcessFixture.SigKill);
            await exited;
        }

        await RunAsync(0, "successfully exported", "state", "export", "-f", file);
        Assert.Equal(5_400, File.ReadLines(file).Count());
        Assert.Empty(Directory.GetDirectories(_folder, "*.unfinished"));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static IEnumerable<string> Expected(string sample) => File.ReadAllLines(Path.Combine(Samples, sample + ".jsonl")).Order(StringComparer.Ordinal);

    private async Task RunAsync(int exitCode, string text, params string[] arguments)
    {
        await using var run = ServiceProcessFixture.Start(_folder, arguments);
        Assert.Equal(exitCode, await run.ExitAsync());
        Assert.Contains(text, run.Text, StringComparison.Ordinal);
    }

    private async Task UnpackAsync(string sample)
    {
        using var tar = Process.Start("tar", ["-xJf", Path.Combine(Samples, sample + ".tar.xz"), "-C", _folder]);
        await tar.WaitForExitAsync();
        Assert.Equal(0, tar.ExitCode);
    }
}
