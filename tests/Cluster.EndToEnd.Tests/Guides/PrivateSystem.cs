using System.Collections.Concurrent;
using System.Diagnostics;

namespace Cluster.EndToEnd.Tests.Guides;

/// <summary>
/// The system directories and the processes of one machine, for guides that install or configure software. The machine sees the files of
/// the real system through overlays, so its changes stay in memory and end with it, as do the servers that it starts.
/// </summary>
internal sealed class PrivateSystem : IAsyncDisposable
{
    private const string Ready = "mounted";

    // An empty /run also tells the scripts of packages that systemd is not running.
    private const string Setup = $"""
        set -e
        mount -t tmpfs -o mode=755 tmpfs /run
        mkdir /run/lock
        for folder in /bin /etc /lib /opt /sbin /usr /var; do
          [ -d $folder ] && [ ! -L $folder ] || continue
          mkdir -p /run/upper$folder /run/work$folder
          mount -t overlay -o lowerdir=$folder,upperdir=/run/upper$folder,workdir=/run/work$folder overlay $folder
        done
        mount -t tmpfs -o mode=755 tmpfs /mnt
        echo {Ready}
        exec cat
        """;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    private readonly Process _holder;

    private PrivateSystem(Process holder) => _holder = holder;

    /// <param name="onMachine">The command line that runs a program in the machine's network.</param>
    public static async Task<PrivateSystem> StartAsync(string[] onMachine)
    {
        var log = new ConcurrentQueue<string>();
        string[] arguments = [.. onMachine, "unshare", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c", Setup];
        var holder = PublishedPrograms.Start("env", arguments, log.Enqueue, log.Enqueue);
        await Eventually.HoldsAsync(Timeout, () => Task.FromResult(holder.HasExited || log.Contains(Ready) ? null : "not mounted yet"));
        Assert.False(holder.HasExited, string.Join('\n', log));
        return new PrivateSystem(holder);
    }

    /// <summary>Returns a command that runs a script in this system, in the home directory.</summary>
    public string Enter(string script) =>
        $"nsenter --mount=/proc/{_holder.Id}/ns/mnt --pid=/proc/{_holder.Id}/ns/pid_for_children "
        + $"bash -c 'cd; {script.Replace("'", @"'\''")}'";

    public async ValueTask DisposeAsync()
    {
        // The kernel ends all processes of a namespace with its first one.
        _holder.StandardInput.Close();
        await _holder.WaitForExitAsync().WaitAsync(Timeout);
        _holder.Dispose();
    }
}
