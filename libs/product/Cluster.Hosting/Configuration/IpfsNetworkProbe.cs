using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Model.Configuration;
using Grpc.Core;

namespace Cluster.Hosting.Configuration;

/// <summary>The nodes with which an IPFS daemon exchanges content.</summary>
public enum IpfsReach
{
    /// <summary>The IPFS daemon has not told.</summary>
    Unknown,

    Public,

    /// <summary>It stays outside the public network.</summary>
    Private,

    /// <summary>The operator runs it outside the public network, and it listens only on loopback.</summary>
    Loopback,
}

/// <summary>Knows the network of the peer's IPFS daemon. One that the operator runs is asked again after a minute. Thread-safe.</summary>
/// <param name="ownNetwork">The network of the peer's own Kubo; null or empty for another IPFS daemon.</param>
/// <param name="connector">The connector service.</param>
/// <param name="timeProvider">The clock.</param>
public sealed class IpfsNetworkProbe(string? ownNetwork, CallInvoker connector, TimeProvider timeProvider)
{
    private static readonly TimeSpan AnswerTtl = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);

    private readonly IpfsReach? _own = FromOwnNetwork(ownNetwork);
    private readonly Lock _lock = new();
    private volatile IpfsReach _last;
    private Task _asking = Task.CompletedTask;
    private long _askedAt;

    public static IpfsNetworkProbe Create(ServiceContext service, TimeProvider timeProvider) =>
        new(service.Options.Variable(ServiceOptions.IpfsNetworkVariable), service.Channels.For(ServiceName.Connector), timeProvider);

    /// <summary>Returns the reach of the peer's own Kubo; null if it has none.</summary>
    public static IpfsReach? FromOwnNetwork(string? network) =>
        string.IsNullOrEmpty(network) ? null : network == IpfsNetworks.Public ? IpfsReach.Public : IpfsReach.Private;

    /// <summary>Returns the last answer at once, and asks in the background if that is old or missing.</summary>
    public IpfsReach Peek()
    {
        if (_own is { } own)
            return own;
        lock (_lock)
        {
            if (_asking.IsCompleted && (_last == IpfsReach.Unknown || timeProvider.GetElapsedTime(_askedAt) >= AnswerTtl))
            {
                _askedAt = timeProvider.GetTimestamp();
                _asking = AskAsync();
            }
        }

        return _last;
    }

    /// <summary>Returns the last answer, or waits for one attempt if there is none.</summary>
    public async ValueTask<IpfsReach> ReadAsync(CancellationToken cancellationToken)
    {
        if (Peek() is not IpfsReach.Unknown and var known)
            return known;
        await _asking.WaitAsync(cancellationToken);
        return _last;
    }

    private async Task AskAsync()
    {
        try
        {
            var response = await new ExposureService.ExposureServiceClient(connector)
                .ReadExposureAsync(new() { NetworkOnly = true }, deadline: CallDeadline.After(CallTimeout));
            _last = response.Exposure switch
            {
                { Network: ExposedNetwork.Unspecified } => _last,
                { Network: ExposedNetwork.Public } => IpfsReach.Public,
                { IsLoopbackOnly: true } => IpfsReach.Loopback,
                _ => IpfsReach.Private,
            };
        }
        catch (RpcException)
        {
            // The last answer stays. The connector itself reports an IPFS daemon that does not respond.
        }
    }
}
