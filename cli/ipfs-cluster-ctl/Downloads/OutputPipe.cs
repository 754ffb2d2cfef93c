using Cluster.Ctl.Platform;

namespace Cluster.Ctl.Downloads;

/// <summary>Detects that standard output has lost its reader. .NET ignores the failed writes, so a download would go on.</summary>
internal static class OutputPipe
{
    private const int StandardOutput = 1;

    // ERROR_BROKEN_PIPE, ERROR_NO_DATA and ERROR_PIPE_NOT_CONNECTED.
    private static readonly uint[] WindowsErrors = [0x8007006D, 0x800700E8, 0x800700E9];

    /// <summary>Writes to standard output; returns false if its reader has gone.</summary>
    public static async Task<bool> TryWriteAsync(Stream output, ReadOnlyMemory<byte> data, CancellationToken cancellationToken)
    {
        if (!OperatingSystem.IsWindows() && CLibrary.IsClosed(StandardOutput))
            return false;
        try
        {
            await output.WriteAsync(data, cancellationToken);
            return true;
        }
        catch (IOException error) when (WindowsErrors.Contains((uint)error.HResult))
        {
            return false;
        }
    }
}
