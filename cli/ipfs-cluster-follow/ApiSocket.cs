using System.Net.Sockets;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;

namespace Cluster.Follow;

/// <summary>
/// The place of the socket of a follower's REST API. That is its folder, as in v1.1.6, unless the path is too long for a socket or the file
/// system cannot hold one. The socket then gets a directory as those of the services do.
/// </summary>
internal static class ApiSocket
{
    private const string Name = "api-socket";

    /// <summary>This directory exists only if the socket is elsewhere.</summary>
    private const string DetourName = "api-socket.d";

    /// <summary>Returns the path at which a running follower has its socket.</summary>
    public static string Find(string folder) => Path.Combine(folder, DetourName) is var detour && Directory.Exists(detour)
        ? Path.Combine(new ServiceEndpoints(detour, static _ => null).SocketFolder, Name)
        : Path.Combine(folder, Name);

    /// <summary>Prepares the place for one run. Returns null if it is the usual one. The caller holds the lock of the folder.</summary>
    /// <exception cref="StartupException">The temporary directory cannot hold a socket either.</exception>
    public static SocketFolderLease? Prepare(string folder)
    {
        var detour = Path.Combine(folder, DetourName);
        if (CanHoldSocket(folder))
        {
            if (Directory.Exists(detour))
                Commands.InitCommand.Write(detour, () => Directory.Delete(detour, recursive: true));
            return null;
        }

        Commands.InitCommand.Write(detour, () => ConfigurationFolder.Create(detour));
        return SocketFolderLease.Acquire(detour);
    }

    private static bool CanHoldSocket(string folder)
    {
        // This name is as long as that of the socket.
        var path = Path.Combine(folder, "api-binder");
        try
        {
            File.Delete(path);

            // Disposing removes its file.
            using var probe = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            probe.Bind(new UnixDomainSocketEndPoint(path));
            return true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or SocketException or ArgumentOutOfRangeException)
        {
            return false;
        }
    }
}
