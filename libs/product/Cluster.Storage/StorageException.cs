namespace Cluster.Storage;

/// <summary>Kinds of database errors that callers distinguish.</summary>
public enum StorageErrorKind
{
    /// <summary>Anything the engine reports that has no kind of its own.</summary>
    Other,

    /// <summary>The files are damaged: checksums differ, or a file that is referred to is missing.</summary>
    Corruption,

    /// <summary>Another process (or another part of this one) has the database open.</summary>
    LockHeld,

    /// <summary>The database, or a file that it needs, does not exist.</summary>
    NotFound,

    /// <summary>The operating system refused to read or write.</summary>
    IOError,

    /// <summary>The device is full.</summary>
    NoSpace,

    /// <summary>The engine refuses an option or an argument.</summary>
    InvalidArgument,

    /// <summary>Written by a program with another format, or something else altogether.</summary>
    UnknownFormat,

    /// <summary>The native engine cannot be loaded on this machine.</summary>
    EngineMissing,

    /// <summary>The engine takes no writes until it has flushed earlier ones.</summary>
    Stalled,
}

/// <summary>Thrown when a database operation fails; the message says what to do if that is known.</summary>
public sealed class StorageException : Exception
{
    /// <summary>An error of kind <see cref="StorageErrorKind.Other"/>.</summary>
    public StorageException()
        : this(StorageErrorKind.Other, "storage failure")
    {
    }

    /// <summary>An error of kind <see cref="StorageErrorKind.Other"/>.</summary>
    public StorageException(string message)
        : this(StorageErrorKind.Other, message)
    {
    }

    /// <summary>An error of kind <see cref="StorageErrorKind.Other"/> with its cause.</summary>
    public StorageException(string message, Exception innerException)
        : this(StorageErrorKind.Other, message, innerException)
    {
    }

    /// <summary>An error of a given kind.</summary>
    public StorageException(StorageErrorKind kind, string message, Exception? innerException = null)
        : base(message, innerException) => Kind = kind;

    /// <summary>Kind of the error.</summary>
    public StorageErrorKind Kind { get; }

    /// <summary>Whether the engine, without calling it corruption, missed a file of an existing database or could not make sense of one.</summary>
    internal bool MeansDamagedFile => Kind is StorageErrorKind.NotFound or StorageErrorKind.InvalidArgument or StorageErrorKind.Other
        || (Kind == StorageErrorKind.IOError
            && (Message.Contains("No such file", StringComparison.Ordinal) || Message.Contains("Input/output error", StringComparison.Ordinal)));

    /// <summary>Creates an error of kind <see cref="StorageErrorKind.Corruption"/>.</summary>
    public static StorageException FromDamage(string path, string reason) =>
        new(StorageErrorKind.Corruption, $"the database ({path}) is damaged: {reason}");

    /// <summary>Turns a status text of the engine ("Corruption: ...") into a typed error.</summary>
    internal static StorageException FromEngine(string status, string? path = null)
    {
        var kind = KindOf(status);
        var where = path is null ? "" : $" ({path})";
        var message = kind switch
        {
            StorageErrorKind.LockHeld =>
                $"the database{where} is in use by another process; stop it first: {status}",
            StorageErrorKind.Corruption => $"the database{where} is damaged: {status}",
            StorageErrorKind.Stalled => $"the database{where} does not flush what was written: {status}",
            StorageErrorKind.NoSpace => $"no space left for the database{where}: {status}",
            _ when status.Contains("Permission denied", StringComparison.Ordinal) =>
                $"no permission for the database{where}; make sure that its files belong to the user running this program: {status}",
            _ => $"{status}{where}",
        };
        return new StorageException(kind, message);
    }

    private static StorageErrorKind KindOf(string status)
    {
        if (status.Contains("While lock file", StringComparison.Ordinal)
            || status.Contains("lock hold by current process", StringComparison.Ordinal))
            return StorageErrorKind.LockHeld;
        if (status.Contains("No space left", StringComparison.Ordinal))
            return StorageErrorKind.NoSpace;
        if (status.StartsWith("Corruption", StringComparison.Ordinal))
            return StorageErrorKind.Corruption;
        if (status.StartsWith("NotFound", StringComparison.Ordinal)
            || status.Contains("does not exist (create_if_missing is false)", StringComparison.Ordinal))
            return StorageErrorKind.NotFound;
        if (status.StartsWith("IO error", StringComparison.Ordinal))
            return StorageErrorKind.IOError;
        if (status.Contains("Write stall", StringComparison.Ordinal))
            return StorageErrorKind.Stalled;
        return status.StartsWith("Invalid argument", StringComparison.Ordinal)
            ? StorageErrorKind.InvalidArgument
            : StorageErrorKind.Other;
    }
}
