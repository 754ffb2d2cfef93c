using System.Runtime.InteropServices;
using Cluster.Ctl.Commands;
using Cluster.Model;

namespace Cluster.Ctl.Mirroring;

/// <summary>The reason why a local file or directory cannot be read.</summary>
/// <param name="Text">The reason, beginning with a small letter.</param>
/// <param name="IsMissing">Whether the system has said that nothing has the path. After any other error, something may be there.</param>
internal sealed record FileError(string Text, bool IsMissing = false)
{
    private const int NoEntry = 2;

    /// <summary>Returns the error of the last call of the C library.</summary>
    public static FileError FromLastCall()
    {
        var isMissing = Marshal.GetLastPInvokeError() == NoEntry;
        return new(FileStatus.GetErrorText(), isMissing);
    }

    public static FileError FromException(Exception error) =>
        new(ErrorText.Cause(error), error is FileNotFoundException or DirectoryNotFoundException);
}
