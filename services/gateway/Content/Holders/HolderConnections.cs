using System.Collections.Concurrent;
using System.Net.Security;
using System.Security.Authentication;
using System.Text;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting;
using Cluster.Hosting.Workers;
using Google.Protobuf;
using Grpc.Core;
using KuboRpc;
using Libp2p;
using Libp2p.Transfers;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Content.Holders;

/// <summary>
/// Pools HTTP connections to the gateways of the holders' IPFS daemons: directly for the local one and for those of <c>peer_gateways</c>,
/// and through a tunnel for the others. Each new connection is probed, so that no reader ever reaches a gateway that would fetch content,
/// also after it restarts with other settings. Thread-safe.
/// </summary>
internal sealed class HolderConnections(
    CallInvoker tunnels, IReadOnlyDictionary<PeerId, Uri> peerGateways, TimeProvider timeProvider, ILogger logger)
    : IDisposable
{
    private const string Fetches = "its IPFS daemon needs the setting Gateway.NoFetch";

    private static readonly TimeSpan LinkProbeDelay = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<ByteString, (HttpMessageInvoker Http, ProbedLiveness Liveness)> _clients = new();

    // Each probe makes such a gateway search the network, so it is not repeated for every reader.
    private readonly ExpiringCache<ByteString, bool> _fetching = new(TimeSpan.FromSeconds(10), timeProvider);

    public bool HasUrl(ContentHolder holder) => !holder.Local && peerGateways.Count > 0 && peerGateways.ContainsKey(holder.Peer.ToPeerId());

    /// <summary>Sends a request, and returns when the headers of the response have arrived.</summary>
    /// <remarks>Read the body as a <see cref="HolderBody"/>.</remarks>
    /// <exception cref="HttpRequestException">The connection failed.</exception>
    /// <exception cref="TransferException">The holder is silent or stuck.</exception>
    public async Task<HttpResponseMessage> SendAsync(ContentHolder holder, HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var (http, liveness) = _clients.GetOrAdd(
            holder.Peer,
            static (_, state) => (state.Self.CreateClient(state.Holder), state.Self.CreateLiveness(state.Holder)),
            (Self: this, Holder: holder));
        request.Options.Set(HolderBody.LivenessKey, liveness);
        using var watch = new TransferWatch(liveness, timeProvider, cancellationToken);
        try
        {
            var response = await http.SendAsync(request, watch.Token);
            liveness.MarkHeard();
            return response;
        }
        catch (Exception error) when (error is OperationCanceledException or HttpRequestException && watch.HasFailed)
        {
            throw watch.ToException();
        }
    }

    public void Dispose()
    {
        foreach (var client in _clients.Values)
            client.Http.Dispose();
    }

    private static async Task<Stream> ConnectAsync(Uri url, CancellationToken cancellationToken)
    {
        var connection = await KuboGateway.ConnectAsync(KuboEndpoint.Tcp(url.IdnHost, url.Port), cancellationToken);
        if (url.Scheme == Uri.UriSchemeHttp)
            return connection;
        var secured = new SslStream(connection);
        try
        {
            await secured.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = url.IdnHost }, cancellationToken);
            return secured;
        }
        catch
        {
            await secured.DisposeAsync();
            throw;
        }
    }

    private HttpMessageInvoker CreateClient(ContentHolder holder) => new(new SocketsHttpHandler
    {
        ConnectCallback = (_, cancellationToken) => OpenProbedAsync(holder, cancellationToken),

        // An idle tunnel takes one of the holder's streams.
        PooledConnectionIdleTimeout = TimeSpan.FromSeconds(30),
        MaxResponseDrainSize = 64 * 1024,
        RequestHeaderEncodingSelector = static (_, _) => Encoding.Latin1,
        ResponseHeaderEncodingSelector = static (_, _) => Encoding.Latin1,
        AllowAutoRedirect = false,
        UseCookies = false,
        UseProxy = false,
        ActivityHeadersPropagator = null,
    });

    private ProbedLiveness CreateLiveness(ContentHolder holder) => new(token => ProbeAsync(holder, token), timeProvider);

    /// <summary>On a congested link the answer to a ping can wait for longer than a silence lasts, while other bytes arrive.</summary>
    private async Task<bool> ProbeAsync(ContentHolder holder, CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var ping = PingAsync(holder, ended.Token);
        var link = holder.Local || HasUrl(holder) ? Task.FromResult(false) : IsLinkSlowAsync(holder, ended.Token);
        try
        {
            return (await Task.WhenAny(ping, link) == link && await link) || await ping;
        }
        finally
        {
            await ended.CancelAsync();
            await ((Task)Task.WhenAll(ping, link)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<bool> IsLinkSlowAsync(ContentHolder holder, CancellationToken cancellationToken)
    {
        await Task.Delay(LinkProbeDelay, timeProvider, cancellationToken);
        try
        {
            var client = new TunnelService.TunnelServiceClient(tunnels);
            return (await client.ProbeLinkAsync(new() { Peer = holder.Peer }, cancellationToken: cancellationToken)).IsSlow;
        }
        catch (RpcException)
        {
            // The ping alone decides then.
            return false;
        }
    }

    /// <summary>
    /// Probes all the way to the holder's IPFS daemon, because the services between cannot tell an idle tunnel from a stalled one. It takes
    /// a new connection, whose first bytes overtake the downloads.
    /// </summary>
    private async Task<bool> PingAsync(ContentHolder holder, CancellationToken cancellationToken)
    {
        try
        {
            await using var connection = await OpenAsync(holder, cancellationToken);
            await KuboGateway.PingAsync(connection, cancellationToken);
            return true;
        }
        catch (Exception error) when (error is IOException or RpcException or AuthenticationException)
        {
            // A busy peer refuses further tunnels, which is an answer. If it has gone instead, the running ones break by themselves.
            return !HasUrl(holder) && !cancellationToken.IsCancellationRequested;
        }
    }

    private async ValueTask<Stream> OpenProbedAsync(ContentHolder holder, CancellationToken cancellationToken)
    {
        if (_fetching.TryGet(holder.Peer, out _))
            throw new IOException(Fetches);
        using var deadline = new Deadline(TransferWatch.DefaultStuckTimeout, timeProvider, cancellationToken);
        Stream? connection = null;
        try
        {
            connection = await OpenAsync(holder, deadline.Token);

            // The watch of the request judges a gateway that answers nothing.
            if (!await KuboGateway.IsNoFetchAsync(
                connection, token => OpenAsync(holder, token), Timeout.InfiniteTimeSpan, timeProvider, deadline.Token))
            {
                _fetching.Set(holder.Peer, true, timeProvider.GetTimestamp());
                ContentLog.GatewayFetches(logger, holder.Peer.ToPeerId());
                throw new IOException(Fetches);
            }

            (var probed, connection) = (connection, null);
            return probed;
        }
        catch (Exception error) when (error is RpcException or AuthenticationException or OperationCanceledException)
        {
            throw new IOException((error as RpcException)?.Status.Detail ?? error.Message, error);
        }
        finally
        {
            if (connection is not null)
                await connection.DisposeAsync();
        }
    }

    private async Task<Stream> OpenAsync(ContentHolder holder, CancellationToken cancellationToken)
    {
        if (HasUrl(holder))
            return await ConnectAsync(peerGateways[holder.Peer.ToPeerId()], cancellationToken);
        if (!holder.Local)
        {
            return await SocketTunnel.TryOpenAsync(tunnels, holder.Peer, cancellationToken)
                ?? new TunnelStream(tunnels.AsyncDuplexStreamingCall(TunnelChunk.OpenTunnel, host: null, options: default), holder.Peer);
        }

        var gateway = await new TunnelService.TunnelServiceClient(tunnels).GetIpfsGatewayAsync(new(), cancellationToken: cancellationToken);
        return await KuboGateway.ConnectAsync(KuboEndpoint.Parse(gateway.Address), cancellationToken);
    }
}
