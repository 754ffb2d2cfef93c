using System.Collections.Concurrent;
using System.Diagnostics;
using Cluster.EndToEnd.Tests.Modest;
using Cluster.Testing.LocalIpfs;
using Libp2p.Tests.Networks;

namespace Cluster.EndToEnd.Tests.Setup;

/// <summary>A machine with its own name, network and empty home directory, on which a user types commands.</summary>
internal sealed class MachineFixture(Network network, string name, string programs, ModestMachine? limits = null) : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    private readonly ConcurrentQueue<string> _log = new();
    private Process? _daemon;

    public string Home { get; } = limits?.CreateFolder("home-") ?? Directory.CreateTempSubdirectory("machine-").FullName;

    public string Log => string.Join('\n', _log);

    /// <summary>The process that <see cref="StartAsync"/> started; it leads its process group.</summary>
    public int ProcessId => _daemon!.Id;

    /// <summary>Creates machines on one switch, from 10.7.0.1 on.</summary>
    public static Task<Network> CreateNetworkAsync(params string[] names) => Network.CreateAsync(
        "switch lan\n" + string.Concat(names.Select((name, i) => $"machine {name}; cable {name} 10.7.0.{i + 1}/24 lan eth0\n")));

    public async Task StartAsync(string command, string ready = "** IPFS Cluster is READY **")
    {
        _daemon?.Dispose();
        _log.Clear();
        var variables = string.Join(' ', PublishedPrograms.NoRootCertificates.Select(variable => $"{variable.Key}={variable.Value}"));
        var script = $"export {variables}; exec env {command}";
        _daemon = PublishedPrograms.Start("setsid", Wrap("sh", "-c", script), _log.Enqueue, _log.Enqueue, Home);
        await Eventually.HoldsAsync(Timeout, () => Task.FromResult(_daemon.HasExited || Log.Contains(ready) ? null : Log));
        Assert.False(_daemon.HasExited, Log);
    }

    /// <summary>Runs commands on a terminal and returns what it shows.</summary>
    public async Task<string> RunAsync(string commands, int exitCode = 0)
    {
        var result = await TryRunAsync(commands);
        Assert.True(result.ExitCode == exitCode, $"{commands} ended with {result.ExitCode}:\n{result.Output}\n{Log}");
        return result.Output;
    }

    /// <summary>Repeats a command that only looks, until it succeeds and its output passes.</summary>
    public Task ObserveAsync(string command, Func<string, bool> passes) => Eventually.HoldsAsync(
        Timeout,
        async () => await TryRunAsync(command) is var (code, output) && code == 0 && passes(output) ? null : $"{command}: {output}",
        () => Log);

    /// <summary>Sends a signal as a terminal does, and waits until all processes that write the log have ended.</summary>
    public async Task<int> SignalAsync(string signal)
    {
        await RunAsync($"kill -{signal} -- -{ProcessId}");
        return await WaitForExitAsync();
    }

    /// <summary>Waits until all processes that write the log have ended, and returns the exit code.</summary>
    public async Task<int> WaitForExitAsync()
    {
        await _daemon!.WaitForExitAsync().WaitAsync(Timeout);
        return _daemon.ExitCode;
    }

    /// <summary>Kills the machine's processes and erases its files.</summary>
    public async ValueTask DisposeAsync()
    {
        using var daemon = Interlocked.Exchange(ref _daemon, null);
        if (daemon is not null)
        {
            daemon.Kill(entireProcessTree: true);
            await daemon.WaitForExitAsync().WaitAsync(Timeout);
        }

        if (Directory.Exists(Home))
            Directory.Delete(Home, recursive: true);
    }

    /// <summary>Runs commands on a terminal, and returns their exit code and the text that stays after progress lines are erased.</summary>
    public Task<(int ExitCode, string Output)> TypeAsync(string commands)
    {
        const string Script = """script -qec "$0" /dev/null | sed 's/\r*$//; s/.*\r//'""";
        return PublishedPrograms.RunAsync("env", Wrap("bash", "-o", "pipefail", "-c", Script, commands), Home);
    }

    private Task<(int ExitCode, string Output)> TryRunAsync(string commands) =>
        PublishedPrograms.RunAsync("env", Wrap("script", "-qec", "set -e\n" + commands, "/dev/null"), Home);

    private string[] Wrap(params string[] command) =>
    [
        .. limits?.Launcher ?? [],
        .. network.CommandOn(name), "unshare", "--uts", "env", "--default-signal=INT", "-i", $"HOME={Home}", "SHELL=/bin/bash",
        $"PATH={programs}:{Environment.GetEnvironmentVariable("PATH")}:/usr/sbin:{Path.GetDirectoryName(KuboCommand.Executable)}",
        "sh", "-c", "hostname \"$0\" && exec \"$@\"", name, .. command,
    ];
}
