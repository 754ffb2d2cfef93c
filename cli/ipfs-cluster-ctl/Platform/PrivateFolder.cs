namespace Cluster.Ctl.Platform;

/// <summary>Creates directories that only the user can enter. On Windows a directory inherits the rights of its parent instead.</summary>
internal static class PrivateFolder
{
    public static void Create(string path)
    {
        if (OperatingSystem.IsWindows())
            Directory.CreateDirectory(path);
        else
            Directory.CreateDirectory(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }
}
