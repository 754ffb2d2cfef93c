using System.Net.Sockets;

namespace Cluster.Model;

/// <summary>Describes exceptions in one line for people: the cause in the wording of Go's programs, then what to do about it.</summary>
public static class ErrorText
{
    /// <summary>The cause of a failure to listen on an address that another socket has.</summary>
    public const string AddressInUse = "address already in use";

    private const int NoSpaceLeft = 28;
    private const int ReadOnlyFileSystem = 30;
    private const int QuotaExceeded = 122;

    /// <summary>Returns the cause without a path and without advice: <c>permission denied</c>.</summary>
    public static string Cause(Exception error)
    {
        ArgumentNullException.ThrowIfNull(error);
        return error switch
        {
            FileNotFoundException or DirectoryNotFoundException => "no such file or directory",
            UnauthorizedAccessException => "permission denied",
            PathTooLongException => "file name too long",
            // .NET gives the number of the system's error, and adds the path to its text.
            IOException { HResult: NoSpaceLeft } => "no space left on device",
            IOException { HResult: ReadOnlyFileSystem } => "read-only file system",
            IOException { HResult: QuotaExceeded } => "disk quota exceeded",
            SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse } => AddressInUse,
            _ => OneLine(error.Message),
        };
    }

    /// <summary>Returns the path, the cause and the advice, as far as they are known.</summary>
    public static string Describe(Exception error)
    {
        ArgumentNullException.ThrowIfNull(error);
        while (error is AggregateException or TypeInitializationException && error.InnerException is { } inner)
            error = inner;
        var cause = Cause(error);
        var path = error is IOException or UnauthorizedAccessException ? PathIn(error.Message) : null;
        var text = path is null || cause.Contains(path, StringComparison.Ordinal) ? cause : $"{path}: {cause}";
        return Advice(error) is { } advice ? $"{text.TrimEnd('.')}. {advice}" : text;
    }

    private static string? Advice(Exception error) => error switch
    {
        UnauthorizedAccessException => "Make sure that the user running this program may read and write it.",
        IOException { HResult: NoSpaceLeft or QuotaExceeded } => "Free some space, then try again.",
        IOException { HResult: ReadOnlyFileSystem } => "Choose a folder that can be written.",
        SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse } => "Stop the other program, or configure another port.",
        DllNotFoundException when OperatingSystem.IsWindows() =>
            "Install the Microsoft Visual C++ Redistributable, which encrypted backups and connections over libp2p need.",
        DllNotFoundException => "Install the program again, with all files of its folder.",
        // None of these has a cause that a user could remove.
        NullReferenceException or InvalidCastException or IndexOutOfRangeException or ArgumentException or KeyNotFoundException or NotImplementedException =>
            $"This is a fault of the program ({error.GetType().Name}): please report it, with the output of --debug.",
        _ => null,
    };

    /// <summary>.NET's messages have the path in single quotes.</summary>
    private static string? PathIn(string message)
    {
        var open = message.IndexOf('\'', StringComparison.Ordinal);
        var close = message.LastIndexOf('\'');
        return close > open + 1 ? message[(open + 1)..close] : null;
    }

    private static string OneLine(string text) =>
        string.Join(' ', text.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries));
}
