using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Cluster.EndToEnd.Tests.Deltas;

/// <summary>A moment of an upload with a base and pieces.</summary>
public enum UploadStep
{
    BeforeList,
    WithinPiece,
    BeforeRoot,

    /// <summary>The last request has been sent. The action runs while the peer commits the root and waits for its copies.</summary>
    AfterRoot,
    BeforeLastResponse,
}

/// <summary>Passes connections to a port, and holds an upload at one of its steps while an action runs. It does so once.</summary>
internal sealed class StepProxy : IAsyncDisposable
{
    private const int BufferBytes = 64 << 10;

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stopping = new();
    private readonly UploadStep _step;
    private readonly Lazy<Task> _action;
    private readonly Task _accepting;

    // An action that kills the client can end the upload before the lazy value counts as created.
    private volatile bool _isReached;

    public StepProxy(int target, UploadStep step, Func<Task> action)
    {
        (_step, _action) = (step, new(action));
        _listener.Start();
        _accepting = AcceptAsync(target);
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>Returns whether the client has ended, so that a request which is still in the buffers must not be passed on.</summary>
    public required Func<bool> IsClientGone { get; init; }

    /// <summary>The run of the action; null if the step was not reached.</summary>
    public Task? Action => _isReached ? _action.Value : null;

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
        _stopping.Dispose();
    }

    private async Task AcceptAsync(int target)
    {
        while (true)
            _ = PassAsync(await _listener.AcceptTcpClientAsync(_stopping.Token), target);
    }

    private Task ReachAsync(UploadStep step, bool applies)
    {
        if (!applies || step != _step)
            return Task.CompletedTask;
        _isReached = true;
        return _action.Value;
    }

    private async Task PassAsync(TcpClient accepted, int target)
    {
        using var client = accepted;
        using var server = new TcpClient();
        var buffer = new byte[BufferBytes];
        var count = await client.GetStream().ReadAsync(buffer, _stopping.Token);
        var line = Encoding.ASCII.GetString(buffer, 0, count).Split('\r')[0];
        var isRoot = line.Contains("format=delta") || line.Contains("format=push");
        await ReachAsync(UploadStep.BeforeList, line.Contains("ListKnownBlocks"));
        await ReachAsync(UploadStep.BeforeRoot, isRoot);
        if (IsClientGone())
            return;
        await server.ConnectAsync(IPAddress.Loopback, target, _stopping.Token);
        await Task.WhenAny(SendAsync(), ReceiveAsync());

        async Task SendAsync()
        {
            for (var sent = 0L; count > 0; count = await client.GetStream().ReadAsync(buffer, _stopping.Token))
            {
                await server.GetStream().WriteAsync(buffer.AsMemory(0, count), _stopping.Token);
                await ReachAsync(UploadStep.WithinPiece, line.Contains("format=piece") && (sent += count) > 4 * BufferBytes);
                await ReachAsync(UploadStep.AfterRoot, isRoot && buffer.AsSpan(0, count).EndsWith("0\r\n\r\n"u8));
            }
        }

        async Task ReceiveAsync()
        {
            var first = new byte[1];
            await server.GetStream().ReadExactlyAsync(first, _stopping.Token);
            await ReachAsync(UploadStep.BeforeLastResponse, isRoot);
            await client.GetStream().WriteAsync(first, _stopping.Token);
            await server.GetStream().CopyToAsync(client.GetStream(), _stopping.Token);
        }
    }
}
