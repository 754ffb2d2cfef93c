using Xunit;

namespace Cluster.Testing.LocalIpfs;

/// <summary>One IPFS daemon for the tests of a class or collection (<c>IClassFixture&lt;IpfsDaemonFixture&gt;</c>).</summary>
public class IpfsDaemonFixture : IAsyncLifetime
{
    private IpfsDaemon? _daemon;

    /// <summary>The running daemon.</summary>
    public IpfsDaemon Daemon => _daemon ?? throw new InvalidOperationException("the daemon has not been started");

    /// <summary>Options of the IPFS daemon.</summary>
    protected virtual IpfsDaemonOptions Options { get; } = new();

    /// <inheritdoc/>
    public async ValueTask InitializeAsync() => _daemon = await IpfsDaemon.StartAsync(Options);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_daemon != null)
            await _daemon.DisposeAsync();
    }
}

/// <summary>One plain JS-IPFS daemon, as some users have.</summary>
public sealed class PlainIpfsDaemonFixture : IpfsDaemonFixture
{
    /// <inheritdoc/>
    protected override IpfsDaemonOptions Options { get; } = new() { Implementation = IpfsImplementation.JavaScript };
}
