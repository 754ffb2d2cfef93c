using System.Runtime.InteropServices;

namespace Cluster.Storage.Tests;

/// <summary>A database whose log cannot be written for a moment, for another reason than a full disk.</summary>
public sealed partial class FailedWriteTests
{
    private static readonly DatabaseOptions Options = new() { Format = new FormatVersion("test", 1) };

    [Theory]
    [InlineData(Durability.Synced)]
    [InlineData(Durability.Buffered)]
    public async Task One_failed_write_is_reported_as_final_and_opening_again_cures_it(Durability durability)
    {
        using var folder = new TemporaryFolder();
        using (var database = Database.Open(folder.Path, Options))
        {
            database.Put("before"u8, "1"u8, Durability.Synced);
            Assert.False(database.Failed.IsCompleted);

            var error = WithUnwritableLog(folder.Path, () => database.Put("during"u8, "2"u8, durability));

            Assert.Same(error, await database.Failed.WaitAsync(TimeSpan.FromMinutes(1)));
            Assert.Throws<StorageException>(() => database.Put("after"u8, "3"u8, durability));
        }

        using var reopened = Database.Open(folder.Path, Options);
        reopened.Put("after"u8, "3"u8, durability);
        Assert.True(reopened.Contains("before"u8));
    }

    /// <summary>Puts a read-only descriptor in the place of the one through which the engine writes its log, for one write.</summary>
    private static StorageException WithUnwritableLog(string folder, Action write)
    {
        var log = Directory.GetFiles(folder, "*.log").Max()!;
        var descriptor = int.Parse(new DirectoryInfo("/proc/self/fd").EnumerateFiles().First(file => file.LinkTarget == log).Name);
        using var readOnly = File.OpenHandle(log, share: FileShare.ReadWrite);
        using var saved = new Microsoft.Win32.SafeHandles.SafeFileHandle(Duplicate(descriptor), ownsHandle: true);
        Assert.Equal(descriptor, Replace((int)readOnly.DangerousGetHandle(), descriptor));
        try
        {
            return Assert.Throws<StorageException>(write);
        }
        finally
        {
            Assert.Equal(descriptor, Replace((int)saved.DangerousGetHandle(), descriptor));
        }
    }

    [LibraryImport("libc", EntryPoint = "dup")]
    private static partial int Duplicate(int descriptor);

    [LibraryImport("libc", EntryPoint = "dup2")]
    private static partial int Replace(int source, int target);
}
