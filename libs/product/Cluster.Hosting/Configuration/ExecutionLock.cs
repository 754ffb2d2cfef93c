namespace Cluster.Hosting.Configuration;

/// <summary>
/// The lock of a configuration folder: the file <c>cluster.lock</c> with an advisory record lock. v1.1.6 uses the same lock, so that the programs
/// exclude each other. A file left by a crash is not locked.
/// </summary>
public sealed class ExecutionLock : IDisposable
{
    private readonly string path;
    private readonly FileStream file;

    private ExecutionLock(string path, FileStream file)
    {
        this.path = path;
        this.file = file;
    }

    /// <summary>Acquires the lock; creates the folder if necessary.</summary>
    /// <exception cref="StartupException">Another process holds the lock, or the folder cannot be written.</exception>
    public static ExecutionLock Acquire(string folder)
    {
        var path = Path.Combine(folder, "cluster.lock");
        if (!File.Exists(folder))
            ConfigurationFolder.Create(folder);
        FileStream? file = null;
        try
        {
            file = new FileStream(path, new FileStreamOptions
            {
                Mode = FileMode.OpenOrCreate,
                Access = FileAccess.ReadWrite,
                Share = FileShare.ReadWrite | FileShare.Delete,
                UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
            });
            // A POSIX record lock: released when the file is closed or the process ends.
            file.Lock(0, long.MaxValue);
            return new ExecutionLock(path, file);
        }
        catch (IOException error) when (file is not null)
        {
            file.Dispose();
            throw LockError(path, $"lock {path}: someone else has the lock", error, StartupCause.DirectoryLocked);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            var reason = File.Exists(folder) ? $"open {path}: not a directory" : ConfigurationFile.Reason(path, error);
            throw LockError(path, $"cannot acquire lock: Lock Create of {path} failed: {reason}", error);
        }
    }

    public void Dispose()
    {
        // Removed while still locked, so that no other process can lock a file that is being removed.
        if (File.Exists(path))
            File.Delete(path);
        file.Dispose();
    }

    private static StartupException LockError(string path, string reason, Exception error, StartupCause cause = StartupCause.Other) => new(
        "obtaining execution lock",
        $"{reason}. If no other ipfs-cluster-service process is running, remove {path}, or make sure that the config folder is writable for the user "
        + "running ipfs-cluster-service.",
        error)
    {
        Cause = cause,
    };
}
