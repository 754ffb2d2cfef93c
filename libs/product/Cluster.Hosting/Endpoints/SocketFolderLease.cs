using System.Net.Sockets;
using Cluster.Hosting.Configuration;

namespace Cluster.Hosting;

/// <summary>
/// The directory of a peer's sockets for the time of one run. File systems such as exFAT and SMB cannot hold sockets. The peer then uses a
/// temporary directory, and leaves its path in the usual one, where the services and the commands look for it.
/// </summary>
public sealed class SocketFolderLease : IDisposable
{
    private const string PointerName = "location";
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private readonly string[] _folders;

    private SocketFolderLease(params string[] folders) => _folders = folders;

    /// <summary>The directory that holds the sockets.</summary>
    public string Folder => _folders[^1];

    /// <summary>Creates the directory. The caller holds the lock of the configuration directory.</summary>
    /// <exception cref="StartupException">The temporary directory cannot hold sockets either.</exception>
    public static SocketFolderLease Acquire(string configurationFolder) => Acquire(configurationFolder, FindObstacle);

    public void Dispose()
    {
        foreach (var folder in _folders.Where(Directory.Exists))
            Directory.Delete(folder, recursive: true);
    }

    internal static SocketFolderLease Acquire(string configurationFolder, Func<string, string?> findObstacle)
    {
        var usual = Directory.CreateDirectory(ServiceEndpoints.ChooseSocketFolder(configurationFolder), OwnerOnly).FullName;

        // A very long path has its usual directory below TMPDIR. This fails if another user has created it there.
        if (!Stores.StoreLocation.IsWithin(usual, configurationFolder))
            File.SetUnixFileMode(usual, OwnerOnly);
        var pointer = Path.Combine(usual, PointerName);
        File.Delete(pointer);
        if (findObstacle(usual) is not { } obstacle)
            return new(usual);
        try
        {
            var temporary = Directory.CreateTempSubdirectory("cluster-run-").FullName;
            if (findObstacle(temporary) is { } second)
            {
                Directory.Delete(temporary);
                throw new IOException(second);
            }

            ConfigurationFolder.WriteSecret(pointer, temporary);
            return new(usual, temporary);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new StartupException(
                "creating the sockets of the services",
                $"{usual} cannot hold Unix sockets ({obstacle}), and {Path.GetTempPath()} cannot take its place ({error.Message}). "
                + "Set TMPDIR to a writable directory with a short path on a local file system",
                error);
        }
    }

    /// <summary>Returns the directory that a running peer uses in place of the usual one, or else the usual one.</summary>
    internal static string Find(string usual) =>
        Path.Combine(usual, PointerName) is var pointer && File.Exists(pointer) ? File.ReadAllText(pointer) : usual;

    private static string? FindObstacle(string folder)
    {
        // No socket of a service has a longer name.
        var path = Path.Combine(folder, "bind-test.sock");
        try
        {
            File.SetUnixFileMode(folder, OwnerOnly);
            File.Delete(path);

            // Disposing removes its file.
            using var probe = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            probe.Bind(new UnixDomainSocketEndPoint(path));
            return null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or SocketException or ArgumentOutOfRangeException)
        {
            return error.Message;
        }
    }
}
