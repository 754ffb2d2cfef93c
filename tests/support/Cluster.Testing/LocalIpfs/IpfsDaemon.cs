using System.Diagnostics;
using System.Globalization;
using System.Text;

namespace Cluster.Testing.LocalIpfs;

/// <summary>
/// A real IPFS daemon on loopback, with its own repository: Kubo or JS-IPFS. It ends with this process, whatever ends this process.
/// A start that does not succeed throws: tests fail and are not skipped.
/// </summary>
public sealed class IpfsDaemon : IAsyncDisposable
{
    private readonly IpfsDaemonOptions _options;
    private readonly bool _ownsRepository;
    private readonly IIpfsProgram _program;
    private Process? _process;

    private IpfsDaemon(IpfsDaemonOptions options)
    {
        _options = options;
        _ownsRepository = options.Repository == null;
        Repository = options.Repository ?? Directory.CreateTempSubdirectory("local-ipfs-").FullName;
        ApiPort = options.ApiPort;
        if (options.Implementation == IpfsImplementation.Installed)
            _options = options = options with { Implementation = KuboCommand.IsInstalled ? IpfsImplementation.Kubo : IpfsImplementation.KuboLike };
        _program = options.Implementation == IpfsImplementation.Kubo ? new KuboProgram(Repository, options) : new JavaScriptProgram(Repository, options);
    }

    /// <summary>The program that runs. Kubo and JS-IPFS cannot connect to each other.</summary>
    public IpfsImplementation Implementation => _options.Implementation;

    /// <summary>The repository's folder.</summary>
    public string Repository { get; }

    /// <summary>Port of the RPC API on 127.0.0.1; the same after a restart.</summary>
    public int ApiPort { get; private set; }

    /// <summary>The RPC API as a configuration's <c>node_multiaddress</c> has it.</summary>
    public string ApiMultiaddress => string.Create(CultureInfo.InvariantCulture, $"/ip4/127.0.0.1/tcp/{ApiPort}");

    /// <summary>The RPC API's base, with <c>/api/v0/</c>.</summary>
    public Uri ApiUri => new(string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{ApiPort}/api/v0/"));

    /// <summary>The IPFS daemon's peer id.</summary>
    public string Id { get; private set; } = "";

    /// <summary>The IPFS daemon's swarm addresses, with <c>/p2p/</c>.</summary>
    public IReadOnlyList<string> SwarmAddresses { get; private set; } = [];

    /// <summary>Id of the running process.</summary>
    public int ProcessId => _process?.Id ?? throw new InvalidOperationException("the IPFS daemon does not run");

    /// <summary>Whether the process runs.</summary>
    public bool IsRunning => _process is { HasExited: false };

    /// <summary>Starts an IPFS daemon and waits until its API responds.</summary>
    public static async Task<IpfsDaemon> StartAsync(IpfsDaemonOptions? options = null, CancellationToken cancellationToken = default)
    {
        var daemon = new IpfsDaemon(options ?? new IpfsDaemonOptions());
        try
        {
            await daemon.StartProcessAsync(cancellationToken);
            return daemon;
        }
        catch
        {
            await daemon.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts a stopped or killed daemon again: same repository, same port, same id.</summary>
    public async Task RestartAsync(CancellationToken cancellationToken = default)
    {
        await KillAsync();
        await StartProcessAsync(cancellationToken);
    }

    /// <summary>Stops the IPFS daemon gracefully; the repository is kept.</summary>
    public async Task StopAsync()
    {
        if (_process is not { } process)
            return;
        if (!process.HasExited)
        {
            process.StandardInput.Close();
            using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(10));
            try
            {
                await process.WaitForExitAsync(patience.Token);
            }
            catch (OperationCanceledException)
            {
                await KillAsync();
            }
        }
        _process?.Dispose();
        _process = null;
    }

    /// <summary>Kills the IPFS daemon; the repository is kept.</summary>
    public async Task KillAsync()
    {
        if (_process is not { } process)
            return;
        if (!process.HasExited)
        {
            process.Kill();
            await process.WaitForExitAsync();
        }
        process.Dispose();
        _process = null;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        if (_ownsRepository)
            Directory.Delete(Repository, recursive: true);
    }

    private async Task StartProcessAsync(CancellationToken cancellationToken)
    {
        var start = await _program.PrepareAsync(ApiPort, cancellationToken);
        foreach (var word in _options.Launcher.Reverse())
        {
            start.ArgumentList.Insert(0, start.FileName);
            start.FileName = word;
        }
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        var process = Process.Start(start) ?? throw new InvalidOperationException($"{start.FileName} did not start");
        _process = process;
        var errors = new StringBuilder();
        process.ErrorDataReceived += (_, line) =>
        {
            lock (errors)
                errors.AppendLine(line.Data);
        };
        process.BeginErrorReadLine();
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        patience.CancelAfter(_options.StartLimit);
        IpfsDaemonAddresses? addresses;
        try
        {
            addresses = await _program.ReadAddressesAsync(process.StandardOutput, patience.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new InvalidOperationException($"the IPFS daemon was not ready after {_options.StartLimit}: {errors}");
        }
        if (addresses is null)
        {
            await process.WaitForExitAsync(patience.Token);
            throw new InvalidOperationException($"the IPFS daemon ended with {process.ExitCode} while starting: {errors}");
        }
        Id = addresses.Id;
        ApiPort = int.Parse(addresses.ApiMultiaddress.Split('/')[4], CultureInfo.InvariantCulture);
        SwarmAddresses = addresses.Swarm;
    }
}
