using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Cluster.EndToEnd.Tests.Backups;

/// <summary>Passes connections to a port. It runs an action before the first request whose request line has a given text.</summary>
internal sealed class InterceptingProxy : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lazy<Task> _action;
    private readonly Task _accepting;

    public InterceptingProxy(int target, string text, Func<Task> action)
    {
        _action = new(action);
        _listener.Start();
        _accepting = AcceptAsync(target, text);
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>The run of the action; null if no request had the text.</summary>
    public Task? Action => _action.IsValueCreated ? _action.Value : null;

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
        _stopping.Dispose();
    }

    private async Task AcceptAsync(int target, string text)
    {
        while (true)
            _ = PassAsync(await _listener.AcceptTcpClientAsync(_stopping.Token), target, text, _stopping.Token);
    }

    private async Task PassAsync(TcpClient accepted, int target, string text, CancellationToken cancellationToken)
    {
        using var client = accepted;
        using var server = new TcpClient();
        var head = new byte[64];
        await client.GetStream().ReadExactlyAsync(head, cancellationToken);
        if (Encoding.ASCII.GetString(head).Contains(text, StringComparison.Ordinal))
            await _action.Value;
        await server.ConnectAsync(IPAddress.Loopback, target, cancellationToken);
        await server.GetStream().WriteAsync(head, cancellationToken);
        await Task.WhenAny(
            client.GetStream().CopyToAsync(server.GetStream(), cancellationToken),
            server.GetStream().CopyToAsync(client.GetStream(), cancellationToken));
    }
}
