using System.ComponentModel;
using System.Runtime.InteropServices;

namespace Cluster.Hosting.Configuration;

/// <summary>
/// Lets root's commands work as the user that a peer runs as. Whatever root created in the peer's directory, even a log file of a database
/// that was only read, would otherwise keep the service from starting. The change applies to the whole process and to its children.
/// </summary>
public static partial class PeerOwner
{
    private const int CurrentFolder = -100;
    private const uint OwnerAndGroup = 0x8 | 0x10;
    private const uint Unchanged = uint.MaxValue;
    private const int MayRead = 4;
    private const int MayWrite = 2;
    private const int MayEnter = 1;

    private static LowPortThread? _lowPorts;

    /// <summary>Whether this process has changed to the owner of a peer.</summary>
    public static bool IsAssumed { get; private set; }

    /// <summary>Continues as the owner of the peer for good, if this process is root's and the peer is not.</summary>
    /// <param name="folder">The peer's directory.</param>
    /// <param name="notify">Tells the user.</param>
    /// <param name="openFiles">
    /// Opens the files that need the caller's rights. It is called only for the peer of another user. Those rights never come back,
    /// because the threads of a database would create root's files meanwhile.
    /// </param>
    /// <param name="listens">Whether the command starts the peer, which may then still listen on ports below 1024.</param>
    public static void Assume(ConfigurationFolder folder, Action<string> notify, Action? openFiles = null, bool listens = false)
    {
        if (!OperatingSystem.IsLinux() || GetEffectiveUserId() != 0 || FindOwner(folder) is not { User: not 0 } owner)
            return;
        openFiles?.Invoke();
        try
        {
            var callersGroup = GetEffectiveGroupId();
            var name = JoinGroups(owner);

            // access() judges by the real ID, so the process still works as root while it asks.
            Check(SetUserIds(owner.User, Unchanged, Unchanged));

            // The owner cannot run a peer in a directory of root's, such as a copy in root's home or a volume with a mounted identity.
            var canRunPeer = Access(folder.Root, MayWrite | MayEnter) == 0;
            if (!canRunPeer || Access(AppContext.BaseDirectory, MayRead | MayEnter) != 0)
            {
                Check(SetUserIds(0, Unchanged, Unchanged));
                Check(SetGroupId(callersGroup));
                if (canRunPeer)
                    Warn($"that user may not read the programs in {AppContext.BaseDirectory}");
                return;
            }

            var lowPorts = listens ? LowPortThread.Start() : null;
            Check(SetUserIds(owner.User, owner.User, owner.User));
            lowPorts?.DropOtherRights();
            _lowPorts = lowPorts;

            // Kubo looks for denylists below these directories, and does not start if it may not read them.
            Environment.SetEnvironmentVariable("HOME", folder.Root);
            Environment.SetEnvironmentVariable("XDG_CONFIG_HOME", null);
            IsAssumed = true;
            notify($"working as the user {name}, who owns this peer");
        }
        catch (Win32Exception error)
        {
            Warn(error.Message);
        }

        void Warn(string reason) => notify($"could not change to the user {owner.User}, who owns this peer ({reason}). "
            + $"Before that user starts it, run: chown -R {owner.User} {folder.Root}");
    }

    /// <summary>Binds a port or starts a process with the right to use ports below 1024, if the caller has had that right.</summary>
    public static T WithLowPorts<T>(Func<T> work) => _lowPorts is { } thread ? thread.Run(work) : work();

    /// <summary>
    /// Only a running peer writes <c>clock.json</c>, so that file tells its user best. Root may well run a peer in a directory that belongs
    /// to another user, as in a container with a bind mount.
    /// </summary>
    private static FileStatus? FindOwner(ConfigurationFolder folder)
    {
        foreach (var path in (string[])[Path.Combine(folder.Root, "clock.json"), folder.Identity, folder.Root])
        {
            if (Statx(CurrentFolder, path, 0, OwnerAndGroup, out var status) == 0)
                return status;
        }

        return null;
    }

    /// <summary>Takes the groups of the owner, which need not have an account, and returns its name.</summary>
    private static string JoinGroups(FileStatus owner)
    {
        var account = FindAccount(owner.User);
        var entry = account == 0 ? new Account { Group = owner.Group } : ReadAccount(account);
        var name = Marshal.PtrToStringUTF8(entry.Name);
        Check(name is null ? SetGroups(0, 0) : InitializeGroups(name, entry.Group));
        Check(SetGroupId(entry.Group));
        return name ?? FormattableString.Invariant($"{owner.User}");
    }

    /// <summary>Reads <c>struct passwd</c>, which begins with two pointers, the user ID and the group ID.</summary>
    private static Account ReadAccount(nint account) =>
        new(Marshal.ReadIntPtr(account), (uint)Marshal.ReadInt32(account, (2 * nint.Size) + sizeof(uint)));

    private static void Check(int result)
    {
        if (result != 0)
            throw new Win32Exception(Marshal.GetLastPInvokeError());
    }

    [LibraryImport("libc", EntryPoint = "geteuid")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial uint GetEffectiveUserId();

    [LibraryImport("libc", EntryPoint = "getegid")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial uint GetEffectiveGroupId();

    [LibraryImport("libc", EntryPoint = "access", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Access(string path, int mode);

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Statx(int folder, string path, int flags, uint mask, out FileStatus status);

    [LibraryImport("libc", EntryPoint = "getpwuid")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint FindAccount(uint user);

    [LibraryImport("libc", EntryPoint = "initgroups", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int InitializeGroups(string user, uint group);

    [LibraryImport("libc", EntryPoint = "setgroups", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SetGroups(nuint count, nint groups);

    [LibraryImport("libc", EntryPoint = "setgid", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SetGroupId(uint group);

    [LibraryImport("libc", EntryPoint = "setresuid", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SetUserIds(uint real, uint effective, uint saved);

    private readonly record struct Account(nint Name, uint Group);

    /// <summary>The part of <c>struct statx</c> that is needed here. It is the same on all architectures.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    private struct FileStatus
    {
        [FieldOffset(20)]
        public uint User;

        [FieldOffset(24)]
        public uint Group;
    }
}
