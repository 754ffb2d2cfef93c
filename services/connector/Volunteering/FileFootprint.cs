using System.Runtime.InteropServices;

namespace Cluster.Connector.Volunteering;

/// <summary>Reads how much of their disk files take, which .NET does not report.</summary>
internal static partial class FileFootprint
{
    private const int CurrentFolder = -100;
    private const int NoFollow = 0x100;
    private const uint BlocksMask = 0x400;
    private const ulong SectorBytes = 512;

    private static readonly EnumerationOptions AllEntries =
        new() { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.None, IgnoreInaccessible = true };

    /// <summary>Returns the bytes that are allocated to a file or a directory itself; 0 if it has gone.</summary>
    public static ulong Read(string path) =>
        Statx(CurrentFolder, path, NoFollow, BlocksMask, out var status) == 0 ? status.Sectors * SectorBytes : 0;

    /// <summary>Returns the bytes of a directory with all below it, as <c>du</c> counts them.</summary>
    public static ulong ReadTree(string folder, CancellationToken cancellationToken)
    {
        var bytes = Read(folder);
        foreach (var path in Directory.EnumerateFileSystemEntries(folder, "*", AllEntries))
        {
            cancellationToken.ThrowIfCancellationRequested();
            bytes += Read(path);
        }

        return bytes;
    }

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Statx(int folder, string path, int flags, uint mask, out Status status);

    /// <summary><c>struct statx</c>, which is the same on all architectures of Linux.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    private struct Status
    {
        [FieldOffset(48)]
        public ulong Sectors;
    }
}
