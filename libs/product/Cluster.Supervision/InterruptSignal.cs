using System.Globalization;
using System.Runtime.InteropServices;

namespace Cluster.Supervision;

/// <summary>
/// A shell starts background jobs with SIGINT ignored, and .NET keeps an ignored signal ignored. v1.1.6 handles it nevertheless, and scripts rely on
/// that. SIGHUP stays ignored, as <c>nohup</c> requires.
/// </summary>
public static partial class InterruptSignal
{
    private const int Interrupt = 2;
    private const nint DefaultAction = 0;

    /// <summary>Enables SIGINT. Must be called first in the program: .NET checks for ignored signals when it first handles one.</summary>
    public static void ListenToInterrupt()
    {
        if (IsIgnored(Interrupt))
            _ = SetSignal(Interrupt, DefaultAction);
    }

    private static bool IsIgnored(int signal)
    {
        const string field = "SigIgn:";
        foreach (var line in File.ReadLines("/proc/self/status"))
        {
            if (line.StartsWith(field, StringComparison.Ordinal))
                return (ulong.Parse(line.AsSpan(field.Length).Trim(), NumberStyles.HexNumber, CultureInfo.InvariantCulture) >> (signal - 1) & 1) != 0;
        }

        return false;
    }

    [LibraryImport("libc", EntryPoint = "signal")]
    private static partial nint SetSignal(int signal, nint action);
}
