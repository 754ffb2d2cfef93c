using System.Runtime.InteropServices;

namespace Cluster.Ctl.Downloads;

/// <summary>Detects that standard output has lost its reader. .NET ignores the failed writes, so a download would go on.</summary>
internal static partial class OutputPipe
{
    private const int StandardOutput = 1;
    private const short PollError = 0x8;

    public static bool IsClosed()
    {
        var request = new PollRequest { Descriptor = StandardOutput };
        return Poll(ref request, 1, 0) == 1 && (request.ReturnedEvents & PollError) != 0;
    }

    [LibraryImport("libc", EntryPoint = "poll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Poll(ref PollRequest request, nuint count, int timeout);

    [StructLayout(LayoutKind.Explicit, Size = 8)]
    private struct PollRequest
    {
        [FieldOffset(0)]
        public int Descriptor;

        [FieldOffset(6)]
        public short ReturnedEvents;
    }
}
