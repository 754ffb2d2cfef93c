using KuboRpc;

namespace Cluster.Connector.Writing;

/// <summary>The error numbers of Linux that matter to the writing of blocks.</summary>
internal static class SystemErrors
{
    public const int NoSuchFile = 2;
    public const int Interrupted = 4;
    public const int InputOutput = 5;
    public const int OutOfMemory = 12;
    public const int FileExists = 17;
    public const int TooManyFilesInSystem = 23;
    public const int TooManyFiles = 24;
    public const int NoSpace = 28;
    public const int ReadOnly = 30;
    public const int QuotaExceeded = 122;

    /// <summary>Returns the cause that the same failure would have in Kubo.</summary>
    public static KuboErrorCause GetCause(Exception error) => error.HResult switch
    {
        NoSpace or QuotaExceeded => KuboErrorCause.DiskFull,
        ReadOnly => KuboErrorCause.ReadOnly,
        OutOfMemory or TooManyFiles or TooManyFilesInSystem => KuboErrorCause.OutOfResources,
        _ => KuboErrorCause.Other,
    };
}
