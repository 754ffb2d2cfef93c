using System.Collections.Concurrent;
using System.Runtime.InteropServices;

namespace Cluster.Hosting.Configuration;

/// <summary>
/// A thread that keeps one of root's rights when the process changes its user: the right to listen on ports below 1024. The services and
/// Kubo bind their ports themselves, also after a restart, so they inherit it from this thread, as from systemd's AmbientCapabilities.
/// Linux keeps capabilities for each thread, so the rest of the process has none. Thread-safe.
/// </summary>
internal sealed partial class LowPortThread(BlockingCollection<Task> queue)
{
    private const int KeepCapabilities = 8;
    private const int Ambient = 47;
    private const int Raise = 2;
    private const int BindService = 10;
    private const uint CapabilityVersion = 0x20080522;

    /// <summary>Starts the thread. Call it while the process is still root's.</summary>
    public static LowPortThread Start()
    {
        var queue = new BlockingCollection<Task>();
        new Thread(() =>
        {
            foreach (var task in queue.GetConsumingEnumerable())
                task.RunSynchronously(TaskScheduler.Default);
        })
        { IsBackground = true, Name = "low ports" }.Start();
        var thread = new LowPortThread(queue);
        thread.Run(static () => Control(KeepCapabilities, 1, 0, 0, 0));
        return thread;
    }

    /// <summary>Call it after the change of the user. In a container root may lack the right, and the thread then keeps none.</summary>
    /// <exception cref="StartupException">The thread still has root's rights.</exception>
    public void DropOtherRights() => Run(static () =>
    {
        if (TryKeep(1 << BindService))
            return Control(Ambient, Raise, BindService, 0, 0);
        return TryKeep(0) ? 0 : throw new StartupException("giving up the rights of root", Marshal.GetLastPInvokeErrorMessage());
    });

    public T Run<T>(Func<T> work)
    {
        var task = new Task<T>(work);
        queue.Add(task);
        return task.GetAwaiter().GetResult();
    }

    // The effective, permitted and inheritable sets of this thread, with their lower halves first.
    private static bool TryKeep(uint rights) => SetCapabilities([CapabilityVersion, 0], [rights, rights, rights, 0, 0, 0]) == 0;

    [LibraryImport("libc", EntryPoint = "prctl")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Control(int option, nuint second, nuint third, nuint fourth, nuint fifth);

    [LibraryImport("libc", EntryPoint = "capset", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SetCapabilities([In] uint[] header, [In] uint[] sets);
}
