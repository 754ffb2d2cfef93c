using System.Text.Json;

namespace Cluster.Backup.Tests;

public sealed class LockTests : IDisposable
{
    private readonly RecordingTimeProvider _clock = new();
    private readonly MemoryStore _store;
    private readonly BackupContext _context;

    public LockTests()
    {
        _store = new(_clock);
        _context = new(_store, "unused", _clock);
    }

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task A_lock_that_is_renewed_never_goes_stale()
    {
        await using var held = await LockedStore.AcquireAsync(_context, default);
        await PassMinutesAsync(12);

        await Assert.ThrowsAsync<BackupException>(() => LockedStore.AcquireAsync(_context, default));
        await held.ConfirmAsync(default);
        Assert.Single(_store.GetNames("locks/"));
    }

    [Fact]
    public async Task A_writer_that_cannot_renew_its_lock_stops_after_five_minutes()
    {
        await using var held = await LockedStore.AcquireAsync(_context, default);
        _store.Before = (_, operation) => operation.StartsWith("write locks/") ? throw new IOException("disk full") : Task.CompletedTask;
        await PassMinutesAsync(3);
        await held.WriteAsync("early", new byte[1], default);

        _clock.Advance(TimeSpan.FromMinutes(2));

        Assert.Contains("disk full", (await Assert.ThrowsAsync<BackupException>(() => held.DeleteAsync("early", default))).Message);
    }

    [Theory]
    [InlineData(true, true, true)]
    [InlineData(false, true, false)]
    [InlineData(true, false, false)]
    public async Task The_lock_of_an_ended_process_is_stale_only_where_its_ID_is_valid(bool isSameHost, bool isSameScope, bool isStale)
    {
        var owner = new LockOwner(
            isSameHost ? Environment.MachineName : "other", isSameScope ? LockedStore.GetProcessScope() : "other", int.MaxValue, default);
        _store[FileNames.NewLock()] = JsonSerializer.SerializeToUtf8Bytes(owner, BackupJson.Default.LockOwner);

        var error = await Record.ExceptionAsync(async () => await (await LockedStore.AcquireAsync(_context, default)).DisposeAsync());

        Assert.Equal(isStale ? null : typeof(BackupException), error?.GetType());
        Assert.Equal(isStale ? 0 : 1, _store.GetNames().Length);
    }

    [Fact]
    public async Task An_unreadable_lock_holds_for_ten_minutes_and_old_temporary_files_are_removed()
    {
        _store[FileNames.NewLock()] = [];
        _store[FileNames.NewTemporary()] = [];
        await Assert.ThrowsAsync<BackupException>(() => LockedStore.AcquireAsync(_context, default));

        _clock.Advance(LockedStore.StaleAfter);
        await (await LockedStore.AcquireAsync(_context, default)).DisposeAsync();

        Assert.Empty(_store.GetNames());
    }

    private async Task PassMinutesAsync(int minutes)
    {
        for (var i = 0; i < minutes; i++)
        {
            _clock.Advance(LockedStore.RenewalInterval);
            await Eventually.HoldsAsync(() => _clock.TimersIn(LockedStore.RenewalInterval) > 0);
        }
    }
}
