using System.Diagnostics;

namespace Libp2p.Tests.Networks;

/// <summary>A libp2p host in a process of its own, on a machine of a <see cref="Network"/>.</summary>
internal sealed class NetworkHost : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly Process _process;
    private bool _disposed;

    private NetworkHost(Process process, string id) => (_process, Id) = (process, id);

    public string Id { get; }

    public static async Task<NetworkHost> StartAsync(string space, string[] options)
    {
        var process = Process.Start(new ProcessStartInfo(
            "ip", ["netns", "exec", space, Environment.ProcessPath is { } path && Path.GetFileName(path) == "dotnet" ? path : "dotnet", typeof(NetworkHost).Assembly.Location, .. options])
        {
            RedirectStandardInput = true, RedirectStandardOutput = true,
        })!;
        string? id = await process.StandardOutput.ReadLineAsync().WaitAsync(Patience);
        return new NetworkHost(process, id ?? throw new InvalidOperationException("The host did not start."));
    }

    /// <summary>Gives the host a command and returns its answer.</summary>
    public async Task<string> AskAsync(string command)
    {
        await _process.StandardInput.WriteLineAsync(command);
        return await _process.StandardOutput.ReadLineAsync().WaitAsync(Patience) ?? throw new InvalidOperationException($"The host ended at: {command}");
    }

    public async Task ExpectAsync(string command, string answer)
    {
        string actual = await AskAsync(command);
        if (actual != answer) Assert.Fail($"{command}: {actual} instead of {answer}\n{await ReadLogAsync()}");
    }

    public async Task<string> ReadLogAsync() => (await AskAsync("log")).Replace(" | ", "\n", StringComparison.Ordinal);

    public async ValueTask DisposeAsync()
    {
        if (_disposed) return;
        _disposed = true;
        if (!_process.HasExited) _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
    }
}
