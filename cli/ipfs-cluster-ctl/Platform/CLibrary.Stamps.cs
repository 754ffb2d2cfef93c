using System.Runtime.InteropServices;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Mirroring;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Ctl.Platform;

// The calls with which a mirror tells whether a file has changed.
internal static partial class CLibrary
{
    private const int EmptyPath = 0x1000;
    private const uint BasicFields = 0x7ff;
    private const int Permissions = 0xfff;

    // On Intel Macs the plain names belong to an older structure with inodes of 32 bits.
    private static bool IsIntel => RuntimeInformation.ProcessArchitecture == Architecture.X64;

    /// <summary>Returns the stamp of a path, and follows a link only if the path ends in a slash; null if the call has failed.</summary>
    public static FileStamp? ReadStamp(string path) => OperatingSystem.IsMacOS()
        ? ReadMacStatus(path, followLinks: false, out var status) == 0 ? ToStamp(status) : null
        : Statx(CurrentFolder, path, NoFollow, BasicFields, out var file) == 0 ? ToStamp(file) : null;

    /// <summary>Returns the number of hard links of a path; null if the call has failed.</summary>
    public static uint? CountLinks(string path) => OperatingSystem.IsMacOS()
        ? ReadMacStatus(path, followLinks: false, out var status) == 0 ? status.Links : null
        : Statx(CurrentFolder, path, NoFollow, BasicFields, out var file) == 0 ? file.Links : null;

    /// <summary>Returns the stamp of an open file; null if the call has failed.</summary>
    public static FileStamp? ReadStamp(SafeFileHandle handle)
    {
        var descriptor = (int)handle.DangerousGetHandle();
        if (!OperatingSystem.IsMacOS())
            return Statx(descriptor, "", EmptyPath, BasicFields, out var file) == 0 ? ToStamp(file) : null;
        MacStatus status;
        return (IsIntel ? OpenStatOnIntel(descriptor, out status) : OpenStat(descriptor, out status)) == 0 ? ToStamp(status) : null;
    }

    /// <summary>
    /// Opens a file for reading; null if the call has failed. Unlike .NET, it takes no lock, follows no link, and does not wait for the
    /// writer of a pipe that has just taken the place of the file.
    /// </summary>
    public static SafeFileHandle? OpenFile(string path)
    {
        const int LinuxWouldBlock = 11;
        var isArm = RuntimeInformation.ProcessArchitecture is Architecture.Arm or Architecture.Arm64;
        var noFollow = OperatingSystem.IsMacOS() ? 0x100 : isArm ? 0x8000 : 0x20000;
        var nonBlocking = OperatingSystem.IsMacOS() ? 0x4 : 0x800;
        var descriptor = Open(path, noFollow | nonBlocking);

        // A file server has a lease on the file, and gives it up within seconds.
        if (descriptor < 0 && OperatingSystem.IsLinux() && Marshal.GetLastPInvokeError() == LinuxWouldBlock)
            descriptor = Open(path, noFollow);
        return descriptor < 0 ? null : new(descriptor, ownsHandle: true);
    }

    private static int ReadMacStatus(string path, bool followLinks, out MacStatus status) => IsIntel
        ? followLinks ? StatOnIntel(path, out status) : LinkStatOnIntel(path, out status)
        : followLinks ? Stat(path, out status) : LinkStat(path, out status);

    private static FileStamp ToStamp(in LinuxStatus file) =>
        new(FileStatus.GetKind(file.Mode), (uint)(file.Mode & Permissions), file.Size, file.Modified, file.Changed, file.Inode);

    private static FileStamp ToStamp(in MacStatus file) =>
        new(FileStatus.GetKind(file.Mode), (uint)(file.Mode & Permissions), file.Size, file.Modified, file.Changed, file.Inode);

    [LibraryImport(Library, EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport(Library, EntryPoint = "fstat", SetLastError = true)]
    private static partial int OpenStat(int descriptor, out MacStatus status);

    [LibraryImport(Library, EntryPoint = "fstat$INODE64", SetLastError = true)]
    private static partial int OpenStatOnIntel(int descriptor, out MacStatus status);
}
