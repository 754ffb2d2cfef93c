using System.Collections.Concurrent;
using Cluster.Hosting.Lifetime;
using GoRpc;
using Libp2p;

namespace Cluster.Consensus.PeerRpc;

/// <summary>Limits of concurrent inbound calls.</summary>
public sealed record PeerRpcServerOptions
{
    /// <summary>Calls of one peer.</summary>
    public int PerPeer { get; init; } = 256;

    /// <summary>Calls of all peers.</summary>
    public int Total { get; init; } = 1024;

    /// <summary>Uploads that one peer is invited to send. Those beyond <see cref="UploadStreams.Default"/> raise both limits.</summary>
    public int Uploads { get; init; } = UploadStreams.Default;

    /// <summary>Times that a call's parts may take.</summary>
    public RpcServerOptions Times { get; init; } = new();
}

/// <summary>
/// Serves the peer RPC on a host, one call per stream. Beyond the limits a call gets an error that names the limit; streams of a caller that does not wait for
/// it are reset.
/// </summary>
public sealed class PeerRpcServer : IDisposable
{
    /// <summary>Maximum number of streams waiting for their rejection, in addition to the served ones.</summary>
    private const int MaxRejections = 128;

    private readonly Libp2pHost _host;
    private readonly RpcServer _server;
    private readonly StatusStreamServer _statuses;
    private readonly PeerRpcServerOptions _limits;
    private readonly ConcurrentDictionary<PeerId, int> _underWay = new();
    private int _total;

    /// <summary>Begins to serve.</summary>
    /// <param name="host">Its handler of the protocol is this endpoint's until it is disposed of.</param>
    /// <param name="parts">What the methods work on.</param>
    /// <param name="limits">The usual ones if none are given.</param>
    public PeerRpcServer(Libp2pHost host, PeerRpcDependencies parts, PeerRpcServerOptions? limits = null)
    {
        _host = host;
        limits ??= new PeerRpcServerOptions { Uploads = UploadStreams.GetLimit(MemoryBudget.Current, host.Options.Limits) };
        var further = limits.Uploads - UploadStreams.Default;
        _limits = limits with { PerPeer = limits.PerPeer + further, Total = limits.Total + further };
        _server = new RpcServer(RpcMethodTable.MethodsOf(parts), parts.Consensus.IsTrusted, _limits.Times);
        host.Handle(PeerRpcClient.Protocol, ServeAsync, _limits.PerPeer + MaxRejections);
        host.Handle(PeerRpcClient.UploadProtocol, ServeAsync, _limits.PerPeer + MaxRejections);
        host.Handle(UploadStreams.GetProtocol(_limits.Uploads), static (_, _) => Task.CompletedTask, maxInboundPerPeer: 1);
        _statuses = new StatusStreamServer(host, parts, _limits.Times.WriteTimeout);
    }

    /// <summary>Number of active calls.</summary>
    public int ActiveCalls => Volatile.Read(ref _total);

    /// <inheritdoc/>
    public void Dispose()
    {
        _host.RemoveHandler(PeerRpcClient.Protocol);
        _host.RemoveHandler(PeerRpcClient.UploadProtocol);
        _host.RemoveHandler(UploadStreams.GetProtocol(_limits.Uploads));
        _statuses.Dispose();
    }

    private async Task ServeAsync(PeerStream stream, CancellationToken cancellationToken)
    {
        var caller = stream.RemotePeer;
        var ofCaller = _underWay.AddOrUpdate(caller, 1, static (_, count) => count + 1);
        var total = Interlocked.Increment(ref _total);
        try
        {
            var refusal = ofCaller > _limits.PerPeer ? $"too many calls at a time: {_limits.PerPeer} of this peer are being served"
                : total > _limits.Total ? $"too many calls at a time: {_limits.Total} are being served"
                : null;
            // For a caller that has sent all arguments, only a reset signals cancellation.
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(stream.Aborted, cancellationToken);
            await _server.ServeAsync(caller, stream, refusal, trafficClass => stream.Class = trafficClass, ending.Token);
        }
        finally
        {
            Interlocked.Decrement(ref _total);
            if (_underWay.AddOrUpdate(caller, 0, static (_, count) => count - 1) == 0)
                _underWay.TryRemove(KeyValuePair.Create(caller, 0));
        }
    }
}
