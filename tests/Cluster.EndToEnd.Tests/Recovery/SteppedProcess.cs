using System.Diagnostics;
using System.Threading.Channels;

namespace Cluster.EndToEnd.Tests.Recovery;

/// <summary>
/// Stops a running process at a chosen system call, without a hook in the product. <c>strace</c> stops the process after each message that
/// it sends and each file that it renames or deletes, and this class lets it go on until the wanted one.
/// </summary>
internal sealed class SteppedProcess : IAsyncDisposable
{
    private const string Calls = "sendto,?rename,?renameat,renameat2,?unlink,unlinkat";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();
    private readonly List<string> _calls = [];
    private readonly int _pid;
    private readonly Process _strace;

    private SteppedProcess(int pid)
    {
        _pid = pid;
        string[] arguments = ["-f", "-s", "64", "-e", $"trace={Calls}", "-e", $"inject={Calls}:signal=STOP", "-p", $"{pid}"];
        _strace = PublishedPrograms.Start("strace", arguments, Take, Take);

        void Take(string line) => _lines.Writer.TryWrite(line);
    }

    public static async Task<SteppedProcess> AttachAsync(int pid)
    {
        var process = new SteppedProcess(pid);
        await process.RunUntilAsync(static line => line.Contains("attached", StringComparison.Ordinal));
        return process;
    }

    /// <summary>Lets the process run until it has made a call whose line in the trace matches, and leaves it stopped there.</summary>
    public async Task RunUntilAsync(Func<string, bool> isWanted)
    {
        using var deadline = new CancellationTokenSource(Patience);
        ProcessTable.Signal(_pid, ProcessTable.SigCont);
        var (hasArrived, isStopping) = (false, false);
        try
        {
            await foreach (var line in _lines.Reader.ReadAllAsync(deadline.Token))
            {
                if (line.Contains("--- SIGSTOP", StringComparison.Ordinal))
                {
                    isStopping = true;
                }
                else if (isStopping && line.Contains("--- stopped by", StringComparison.Ordinal))
                {
                    // Each thread reports the same stop, and only the first report counts.
                    if (hasArrived)
                        return;
                    isStopping = false;
                    ProcessTable.Signal(_pid, ProcessTable.SigCont);
                }
                else if (!hasArrived && !line.Contains("--- ", StringComparison.Ordinal))
                {
                    _calls.Add(line);
                    hasArrived = isWanted(line);

                    // If another thread has made a call at the same time, its continuation may have cancelled this call's stop.
                    if (hasArrived)
                        ProcessTable.Signal(_pid, ProcessTable.SigStop);
                }
            }
        }
        catch (OperationCanceledException)
        {
            Assert.Fail($"The process has not made the wanted call. Its last ones were:\n{string.Join('\n', _calls.TakeLast(200))}");
        }
    }

    /// <summary>Lets the process run freely, if it is still alive.</summary>
    public async ValueTask DisposeAsync()
    {
        _strace.Kill();
        await _strace.WaitForExitAsync().WaitAsync(Patience);
        _strace.Dispose();
        ProcessTable.Signal(_pid, ProcessTable.SigCont);
    }
}
