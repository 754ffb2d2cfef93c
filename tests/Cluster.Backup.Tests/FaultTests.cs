namespace Cluster.Backup.Tests;

/// <summary>Fails or holds up each operation of the store in turn. Whatever happens, every manifest that remains must restore.</summary>
public sealed class FaultTests : IAsyncLifetime
{
    private static readonly int[][] Versions = [[0, 1, 2, 3], [0, 2], [0, 1, 4]];

    private readonly TestLocation _start = new();

    public async ValueTask InitializeAsync()
    {
        await _start.CreateAsync(PruneTests.CreateCluster(Versions[0]));
        await _start.CreateAsync(PruneTests.CreateCluster(Versions[1]));
    }

    public ValueTask DisposeAsync()
    {
        _start.Dispose();
        return ValueTask.CompletedTask;
    }

    [Theory]
    [InlineData("create", "once")]
    [InlineData("create", "after its effect")]
    [InlineData("create", "for good")]
    [InlineData("prune", "once")]
    [InlineData("prune", "after its effect")]
    [InlineData("prune", "for good")]
    [InlineData("repair", "once")]
    [InlineData("repair", "for good")]
    public async Task A_failed_operation_damages_no_backup_and_the_command_can_be_repeated(string command, string fault)
    {
        if (command == "repair")
        {
            var pack = _start.FindPack(new FakeCluster().AddLeaf("file 0 0"));
            _start.Store[pack] = [0, .. _start.Store[pack][1..]];
        }

        await ForEachOperationAsync(async (location, view, turn) =>
        {
            var hasFailed = false;
            Task FailAsync(int number, string operation)
            {
                if (number != turn && (number < turn || fault != "for good"))
                    return Task.CompletedTask;
                hasFailed = true;
                throw new IOException("injected");
            }

            if (fault == "after its effect")
                view.After = FailAsync;
            else
                view.Before = FailAsync;
            var error = await Record.ExceptionAsync(() => RunAsync(location, command, view));
            Assert.True(error is null or IOException, error?.ToString());
            Assert.Equal(hasFailed, error is not null || location.Warnings.Exists(text => text.Contains("injected")));
            await AssertAllRestoreAsync(location);

            location.Clock.Advance(LockedStore.StaleAfter);
            await RunAsync(location, command, location.Store);
            await AssertAllRestoreAsync(location);
            Assert.True((await location.VerifyAsync()).IsSound);
        });
    }

    [Theory]
    [InlineData("create", "prune", false)]
    [InlineData("create", "prune", true)]
    [InlineData("prune", "create", false)]
    [InlineData("prune", "create", true)]
    [InlineData("prune", "prune", true)]
    [InlineData("create", "create", false)]
    public async Task A_writer_that_stands_still_while_another_runs_damages_no_backup(string first, string second, bool outlastsLock)
    {
        var refused = 0;
        var admitted = 0;
        await ForEachOperationAsync(async (location, view, turn) =>
        {
            // From the chosen operation on, the first writer can do nothing until the second has finished. It cannot renew its lock either.
            var frozen = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var thawed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            view.Before = (number, _) =>
            {
                if (number < turn)
                    return Task.CompletedTask;
                frozen.TrySetResult();
                return thawed.Task;
            };
            var running = Record.ExceptionAsync(() => RunAsync(location, first, view)).AsTask();
            await Task.WhenAny(frozen.Task, running);
            location.Clock.Advance(outlastsLock ? LockedStore.StaleAfter : TimeSpan.FromSeconds(1));
            var error = await Record.ExceptionAsync(() => RunAsync(location, second, location.Store));
            thawed.SetResult();

            Assert.True(error is null || (!outlastsLock && error.Message.Contains("is locked by")), error?.ToString());
            Assert.True(await running is null or BackupException or FileNotFoundException, (await running)?.ToString());
            (refused, admitted) = error is null ? (refused, admitted + 1) : (refused + 1, admitted);
            await AssertAllRestoreAsync(location);
        });

        Assert.True(outlastsLock || refused > admitted);
    }

    [Theory]
    [InlineData("restore")]
    [InlineData("verify")]
    public Task A_reader_is_not_disturbed_by_a_prune_at_any_moment(string command) => ForEachOperationAsync(async (location, view, turn) =>
    {
        view.Before = (number, _) => number == turn ? location.PruneAsync() : Task.CompletedTask;
        if (command == "restore")
            await location.AssertRestoresAsync(PruneTests.CreateCluster(Versions[1]), store: view);
        else
            Assert.True((await location.VerifyAsync(store: view)).IsSound);
    });

    [Fact]
    public Task A_reader_never_takes_a_failed_read_for_a_result() => ForEachOperationAsync(async (location, view, turn) =>
    {
        view.Before = (number, _) => number == turn ? throw new IOException("injected") : Task.CompletedTask;
        var error = await Record.ExceptionAsync(async () =>
        {
            await location.VerifyAsync(store: view);
            await location.RestoreAsync(new(), store: view);
        });
        Assert.Equal(view.Log.Count > turn ? "injected" : null, error?.Message);
    });

    private static Task RunAsync(TestLocation location, string command, IBackupStore store) => command switch
    {
        "create" => location.CreateAsync(PruneTests.CreateCluster(Versions[2]), store),
        "prune" => location.PruneAsync(store: store),
        _ => location.RepairAsync(store),
    };

    private static async Task AssertAllRestoreAsync(TestLocation location)
    {
        var backups = (await Catalog.ReadAsync(location.Store, default)).Backups;
        Assert.True(backups[^1].Manifest.Number >= 2);
        foreach (var backup in backups)
        {
            var version = Versions.Single(files => files.Length == backup.Manifest.Pins);
            await location.AssertRestoresAsync(PruneTests.CreateCluster(version), backup.Id);
        }
    }

    /// <summary>Runs a test on a fresh copy for the operation 0, 1 and so on, until it has no operation with that number.</summary>
    private async Task ForEachOperationAsync(Func<TestLocation, MemoryStore, int, Task> test)
    {
        for (var turn = 0; ; turn++)
        {
            using var location = new TestLocation(_start);
            var view = location.Store.CreateView();
            await test(location, view, turn);
            if (view.Log.Count <= turn)
            {
                Assert.InRange(turn, 10, 200);
                return;
            }
        }
    }
}
