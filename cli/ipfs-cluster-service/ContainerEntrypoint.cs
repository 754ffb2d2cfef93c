using System.ComponentModel;
using System.Runtime.InteropServices;
using Cluster.CommandLine;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Service.Commands;

namespace Cluster.Service;

/// <summary>
/// The first process of a container: does what the entrypoint script of v1.1.6's image does, without a shell. It creates a configuration if there is none, then
/// runs <c>ipfs-cluster-service</c> with the arguments of the container.
/// </summary>
public static partial class ContainerEntrypoint
{
    /// <summary>Id of the user and of the group <c>ipfs</c> in the image, as in v1.1.6's.</summary>
    private const uint UserId = 1000;

    public static async Task<int> StartAsync(string[] args)
    {
        ArgumentNullException.ThrowIfNull(args);
        var folder = new ConfigurationFolder(Environment.GetEnvironmentVariable(ServiceOptions.FolderVariable) is { Length: > 0 } set ? set : "/data/ipfs-cluster");
        Environment.SetEnvironmentVariable(ServiceOptions.FolderVariable, folder.Root);
        if (GetEffectiveUserId() == 0)
        {
            await Console.Out.WriteLineAsync("Changing user to ipfs");
            try
            {
                DropPrivileges(folder.Root);
            }
            catch (Win32Exception error)
            {
                await Console.Error.WriteLineAsync($"error changing the user to {UserId}: {error.Message}. Start the container as this user, with a folder {folder.Root} that belongs to it");
                return 1;
            }
        }

        try
        {
            if (Environment.GetEnvironmentVariable(SharedNetwork.FileVariable) is { Length: > 0 } networkFile)
                SharedNetwork.Write(networkFile, folder, StandardStreams.FromConsole().Environment);
        }
        catch (StartupException error)
        {
            await Console.Error.WriteLineAsync(error.Message);
            return 1;
        }

        if (args is ["share-secret", var path])
            return await SharedSecret.WriteAsync(path, folder, CancellationToken.None);

        if (args.Length == 0)
        {
            var environment = StandardStreams.FromConsole().Environment;
            args = ContainerCommand.Prepare(folder, environment, AppContext.BaseDirectory, ContainerCommand.IsKuboListening());
        }

        await RunAsync("--version");
        if (File.Exists(folder.Configuration))
        {
            await Console.Out.WriteLineAsync($"Found IPFS cluster configuration at {folder.Root}");
        }
        else if (!args.Contains("--init"))
        {
            await Console.Out.WriteLineAsync("This container only runs ipfs-cluster-service. ipfs needs to be run separately!\nInitializing default configuration...");
            var consensus = Environment.GetEnvironmentVariable("IPFS_CLUSTER_CONSENSUS");
            if (await RunAsync("init", "--consensus", string.IsNullOrEmpty(consensus) ? "crdt" : consensus) is not 0 and var code)
                return code;
            // Only where all five services run here: those of other containers may not see this folder.
            if (args.Contains("daemon") && !File.Exists(folder.ServiceToken))
                ServiceToken.WriteRandom(folder);
        }

        return await Program.Main(args);
    }

    private static Task<int> RunAsync(params string[] arguments) =>
        CommandLineRunner.RunAsync(ServiceProgram.Create(), arguments, StandardStreams.FromConsole(), CancellationToken.None);

    /// <summary>Continues as the user of the image. A folder that belongs to root becomes this user's, with all that is in it.</summary>
    private static void DropPrivileges(string folder)
    {
        Directory.CreateDirectory(folder);
        foreach (var path in Directory.EnumerateFileSystemEntries(folder, "*", SearchOption.AllDirectories).Prepend(folder))
            Check(ChangeOwner(path, UserId, UserId));
        // In this order: the user may not change groups.
        Check(SetGroups(0, 0));
        Check(SetGroupId(UserId));
        Check(SetUserId(UserId));
    }

    private static void Check(int result)
    {
        if (result != 0)
            throw new Win32Exception(Marshal.GetLastPInvokeError());
    }

    [LibraryImport("libc", EntryPoint = "geteuid")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial uint GetEffectiveUserId();

    [LibraryImport("libc", EntryPoint = "lchown", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int ChangeOwner(string path, uint user, uint group);

    [LibraryImport("libc", EntryPoint = "setgroups", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SetGroups(nuint count, nint groups);

    [LibraryImport("libc", EntryPoint = "setgid", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SetGroupId(uint group);

    [LibraryImport("libc", EntryPoint = "setuid", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SetUserId(uint user);
}
