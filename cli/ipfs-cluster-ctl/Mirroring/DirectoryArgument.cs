using System.Text;
using System.Text.Unicode;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Platform;

namespace Cluster.Ctl.Mirroring;

/// <summary>
/// Finds the file or directory that the user has named. .NET drops the name before each "..", even if that is a symbolic link, and so
/// arrives at another directory than the shell does. An add would then publish the wrong files, and a pull would overwrite them.
/// </summary>
internal static class DirectoryArgument
{
    private const int MaxPathBytes = 4096;

    /// <summary>Returns the full path, in which the links after the last ".." remain.</summary>
    /// <exception cref="CommandException">The part up to that ".." leads nowhere.</exception>
    public static string GetFullPath(string path)
    {
        var names = path.Split('/');
        var count = OperatingSystem.IsWindows() ? 0 : Array.LastIndexOf(names, "..") + 1;
        return Path.GetFullPath(
            count == 0 ? path : Path.Join(Resolve(string.Join('/', names[..count])), string.Join('/', names[count..]).TrimStart('/')));
    }

    /// <summary>Returns the target if the full path of an existing directory is a link, and otherwise that path.</summary>
    /// <exception cref="CommandException">The link cannot be followed.</exception>
    public static string FollowLink(string path) => new DirectoryInfo(path).LinkTarget is null ? path
        : OperatingSystem.IsWindows() ? Directory.ResolveLinkTarget(path, returnFinalTarget: true)!.FullName
        : Resolve(path);

    private static string Resolve(string path)
    {
        var buffer = new byte[MaxPathBytes];
        if (CLibrary.ResolvePath(path, buffer) == 0)
            throw new CommandException(string.Empty, $"{path}: {FileStatus.GetErrorText()}. Check the path.");
        var resolved = buffer.AsSpan(0, buffer.AsSpan().IndexOf((byte)0));
        return Utf8.IsValid(resolved)
            ? Encoding.UTF8.GetString(resolved)
            : throw new CommandException(string.Empty, $"{path} leads to a directory whose path is not valid Unicode. Rename it.");
    }
}
