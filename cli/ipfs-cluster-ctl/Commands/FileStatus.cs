using System.Runtime.InteropServices;
using System.Text;
using Cluster.Model;

namespace Cluster.Ctl.Commands;

/// <summary>Types of files, with the words for those that cannot be added.</summary>
internal enum FileKind
{
    Regular,
    Folder,
    Symlink,
    NamedPipe,
    Socket,
    Device,
}

/// <summary>Type and size of a file. .NET does not distinguish a pipe or a device from a file, and reading from one may never end.</summary>
internal readonly record struct FileStatus(FileKind Kind, long Size)
{
    /// <summary>Reads the status of a file. A link is followed only on request, or if the path ends in a slash.</summary>
    /// <returns>The status, or the system's error.</returns>
    public static (FileStatus Status, string? Error) Read(string path, bool followLinks = false)
    {
        if (OperatingSystem.IsWindows())
            return ReadOnWindows(path, followLinks || Path.EndsInDirectorySeparator(path));
        if (Platform.CLibrary.ReadStatus(path, followLinks) is not var (mode, size, _))
            return (default, GetErrorText());
        return (new FileStatus(GetKind(mode), size), null);
    }

    /// <summary>Returns the type in a mode of Unix.</summary>
    public static FileKind GetKind(int mode) => (mode & 0xf000) switch
    {
        0x8000 => FileKind.Regular,
        0x4000 => FileKind.Folder,
        0xa000 => FileKind.Symlink,
        0x1000 => FileKind.NamedPipe,
        0xc000 => FileKind.Socket,
        _ => FileKind.Device,
    };

    /// <summary>Returns the target of a link byte by byte: it need not be UTF-8.</summary>
    public static (byte[] Target, string? Error) ReadLink(string path)
    {
        // Windows stores a target with backslashes, which would give the link another CID than on other systems.
        if (OperatingSystem.IsWindows())
        {
            var text = new FileInfo(path).LinkTarget?.Replace('\\', '/');
            return text is null ? ([], "it is no link") : (Encoding.UTF8.GetBytes(text), null);
        }

        var target = new byte[4096];
        var length = Platform.CLibrary.ReadLink(path, target, target.Length);
        return length < 0 ? ([], GetErrorText()) : (target[..(int)length], null);
    }

    /// <summary>Windows keeps its pipes and devices in a namespace of their own, so a directory never contains one.</summary>
    private static (FileStatus Status, string? Error) ReadOnWindows(string path, bool followLinks)
    {
        try
        {
            var file = new FileInfo(Path.TrimEndingDirectorySeparator(path));
            if (file.FullName.StartsWith(@"\\.\", StringComparison.Ordinal))
                return (new(FileKind.Device, 0), null);
            var attributes = File.GetAttributes(file.FullName);

            // Not every reparse point is a link: OneDrive marks ordinary files so.
            var isLink = attributes.HasFlag(FileAttributes.ReparsePoint) && file.LinkTarget is not null;
            if (isLink && !followLinks)
                return (new(FileKind.Symlink, 0), null);
            if (attributes.HasFlag(FileAttributes.Directory))
                return (new(FileKind.Folder, 0), null);
            return (new(FileKind.Regular, (isLink ? (FileInfo)file.ResolveLinkTarget(returnFinalTarget: true)! : file).Length), null);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return (default, ErrorText.Cause(error));
        }
    }

    /// <summary>In the wording of Go's programs, which begins with a small letter.</summary>
    public static string GetErrorText()
    {
        var text = new StringBuilder(Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError()));
        text[0] = char.ToLowerInvariant(text[0]);
        return text.ToString();
    }
}
