using System.Runtime.InteropServices;

namespace Cluster.Connector.Tests.Collecting;

/// <summary>Stands in for a file system whose rename takes no flags, by a filter of system calls on one thread.</summary>
internal static class RenameFilter
{
    private const int SetSeccomp = 22;
    private const int SetNoNewPrivileges = 38;
    private const int FilterMode = 2;

    /// <summary>Runs an action on a thread of its own, where <c>renameat2</c> with flags fails with <c>EINVAL</c>.</summary>
    public static Task RunAsync(Action action) => Task.Factory.StartNew(
        () =>
        {
            Install();
            action();
        },
        CancellationToken.None,
        TaskCreationOptions.LongRunning,
        TaskScheduler.Default);

    private static void Install()
    {
        var renameCall = RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? 276u : 316u;
        Instruction[] filter =
        [
            new(0x20, 0, 0, 0), // Load the number of the call.
            new(0x15, 0, 3, renameCall), // Allow all others.
            new(0x20, 0, 0, 48), // Load the flags.
            new(0x15, 1, 0, 0), // Allow it without flags.
            new(0x06, 0, 0, 0x50000 | 22),
            new(0x06, 0, 0, 0x7FFF0000),
        ];
        var lines = GCHandle.Alloc(filter, GCHandleType.Pinned);
        var program = GCHandle.Alloc(new nint[] { filter.Length, lines.AddrOfPinnedObject() }, GCHandleType.Pinned);
        try
        {
            Assert.Equal(0, Control(SetNoNewPrivileges, 1, 0, 0, 0));
            Assert.Equal(0, Control(SetSeccomp, FilterMode, program.AddrOfPinnedObject(), 0, 0));
        }
        finally
        {
            program.Free();
            lines.Free();
        }
    }

    [DllImport("libc", EntryPoint = "prctl")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Control(int option, nint second, nint third, nint fourth, nint fifth);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Instruction(ushort Code, byte IfTrue, byte IfFalse, uint Value);
}
