using Cluster.Contracts;
using Cluster.Hosting;
using Cluster.Hosting.Workers;
using Grpc.Core;
using Libp2p;
using Microsoft.Extensions.Logging;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Peering;

/// <summary>
/// Connects this peer's IPFS daemon to those of the other members, so that they can exchange content: after a join, some time after the start, and shortly after the
/// IPFS daemon returned or was replaced.
/// </summary>
/// <param name="self">This peer.</param>
/// <param name="connector">Channel to the connector service.</param>
/// <param name="members">Returns the descriptions of all members.</param>
/// <param name="delay">Delay after the start (<c>connect_swarms_delay</c>).</param>
/// <param name="clock">Clock for reconnecting to the connector.</param>
/// <param name="logger">Facility cluster.</param>
public sealed class IpfsSwarmConnector(
    PeerId self, CallInvoker connector, Func<CancellationToken, IAsyncEnumerable<V1.PeerInfo>> members, TimeSpan delay,
    TimeProvider clock, ILogger logger) : IWorker
{
    /// <summary>Maximum number of addresses in one round.</summary>
    private const int MaxAddresses = 10_000;

    /// <summary>Timeout of a round; the IPFS daemon may need long for a dial.</summary>
    private static readonly TimeSpan RoundTimeout = TimeSpan.FromMinutes(5);

    /// <summary>Maximum delay after the IPFS daemon returned: without connections it cannot find the content of the pins that wait for it.</summary>
    private static readonly TimeSpan MaxReturnDelay = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan RepeatInterval = TimeSpan.FromSeconds(30);

    private readonly V1.Connector.ConnectorClient _connector = new(connector);
    private readonly Signal _due = new();
    private bool _hasWaited;
    private bool _hasConnected;
    private bool _isRepetition;

    /// <summary>Whether the rounds repeat. A private network has no bootstrap nodes through which IPFS daemons meet again after an outage.</summary>
    public bool Repeats { get; init; }

    /// <summary>
    /// Returns the IDs of the other members' running IPFS daemons, as their pings name them. With it, a repeated round is left out while
    /// all of them are connected, because a round calls every member.
    /// </summary>
    public Func<IReadOnlyCollection<string>>? ListDaemons { get; init; }

    /// <inheritdoc/>
    public string Name => "ipfs-swarm";

    /// <inheritdoc/>
    public bool NeedsReadiness => false;

    /// <inheritdoc/>
    public Pace FirstStep => UntilDue;

    private Pace UntilDue => Repeats ? Pace.IdleFor(RepeatInterval) : Pace.Idle;

    /// <summary>Connects the IPFS daemon to those of the other members, at all their known addresses. Errors are logged.</summary>
    public async Task ConnectAsync(CancellationToken cancellationToken)
    {
        try
        {
            var request = new V1.SwarmConnectRequest();
            await foreach (var peer in members(cancellationToken))
            {
                if (peer.Error.Length == 0 && !peer.Id.Span.SequenceEqual(self.Bytes) && peer.Ipfs is { Error.Length: 0 } daemon)
                    request.Addresses.Add(daemon.GetDialAddresses().Take(MaxAddresses - request.Addresses.Count));
            }

            if (request.Addresses.Count > 0)
                await _connector.SwarmConnectAsync(request, deadline: DateTime.UtcNow + RoundTimeout, cancellationToken: cancellationToken);
        }
        catch (Exception e) when (e is RpcException or ClusterException && !cancellationToken.IsCancellationRequested)
        {
            PeeringLog.SwarmNotConnected(logger, e is RpcException failed ? failed.Status.Detail : e.Message);
        }
    }

    /// <summary>Creates the worker that makes a round due when the IPFS daemon appears or is replaced.</summary>
    public IWorker CreateHealthWatcher() => new StreamWorker("ipfs-health-watcher", ServiceName.Connector, WatchHealthAsync, clock, logger);

    /// <inheritdoc/>
    public Task WaitAsync(CancellationToken cancellationToken) => _due.WhenSet.WaitAsync(cancellationToken);

    /// <summary>A round has two steps: the first begins the delay, and the second connects.</summary>
    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        if (!_hasWaited)
        {
            _isRepetition = _hasConnected && !_due.WhenSet.IsCompleted;
            _due.Reset();
            _hasWaited = true;
            return Pace.After(_hasConnected && delay > MaxReturnDelay ? MaxReturnDelay : delay);
        }

        if (!_isRepetition || !await AreAllConnectedAsync(cancellationToken))
            await ConnectAsync(cancellationToken);
        (_hasWaited, _hasConnected) = (false, true);
        return UntilDue;
    }

    private async Task<bool> AreAllConnectedAsync(CancellationToken cancellationToken)
    {
        if (ListDaemons?.Invoke() is not { } daemons)
            return false;
        try
        {
            var deadline = DateTime.UtcNow + RepeatInterval;
            var swarm = await _connector.SwarmPeersAsync(new V1.Empty(), deadline: deadline, cancellationToken: cancellationToken);
            return !daemons.Except(swarm.Peers).Any();
        }
        catch (RpcException) when (!cancellationToken.IsCancellationRequested)
        {
            // The round meets the same error, and logs it.
            return false;
        }
    }

    private async Task WatchHealthAsync(Action alive, CancellationToken cancellationToken)
    {
        using var call = _connector.WatchHealth(new V1.Empty(), cancellationToken: cancellationToken);
        var connected = string.Empty;
        while (await call.ResponseStream.MoveNext(cancellationToken))
        {
            alive();
            var health = call.ResponseStream.Current;
            var daemon = health.Up ? health.Id?.Id ?? string.Empty : string.Empty;
            if (daemon.Length > 0 && daemon != connected)
                _due.Set();
            connected = daemon;
        }
    }
}
