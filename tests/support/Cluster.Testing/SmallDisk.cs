using System.ComponentModel;
using System.Diagnostics;

namespace Cluster.Testing;

/// <summary>A file system in memory of a fixed size, to be filled.</summary>
public sealed class SmallDisk : IDisposable
{
    private SmallDisk(string folder) => Folder = folder;

    public string Folder { get; }

    private string Ballast => Path.Combine(Folder, "ballast");

    /// <summary>Mounts a file system, in a test with <see cref="MountFactAttribute"/>.</summary>
    public static SmallDisk Mount(int bytes) => TryMount(bytes) ?? throw new InvalidOperationException("could not mount a file system");

    internal static bool CanMount()
    {
        using var disk = TryMount(4096);
        return disk is not null;
    }

    private static SmallDisk? TryMount(int bytes)
    {
        var folder = Directory.CreateTempSubdirectory("disk").FullName;
        if (Run("mount", "-t", "tmpfs", "-o", $"size={bytes}", "none", folder))
            return new SmallDisk(folder);
        Directory.Delete(folder);
        return null;
    }

    /// <summary>Takes space away.</summary>
    public void Fill(int bytes) => File.WriteAllBytes(Ballast, new byte[bytes]);

    /// <summary>Gives it back.</summary>
    public void Free() => File.Delete(Ballast);

    public void Dispose()
    {
        Run("umount", "-l", Folder);
        Directory.Delete(Folder);
    }

    private static bool Run(string command, params string[] arguments)
    {
        try
        {
            using var process = Process.Start(new ProcessStartInfo(command, arguments) { RedirectStandardError = true });
            process!.WaitForExit();
            return process.ExitCode == 0;
        }
        catch (Win32Exception)
        {
            return false;
        }
    }
}
