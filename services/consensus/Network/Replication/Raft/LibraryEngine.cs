using DotNext.Net.Cluster.Consensus.Raft;
using Libp2p;

namespace Cluster.Consensus.RaftReplication;

/// <summary>The engine of the Raft library, DotNext.</summary>
internal sealed class LibraryEngine : IRaftEngine
{
    /// <summary>Requests to a new member beyond those that carry the log to it; then it is looked at again.</summary>
    private const int WarmupRounds = 16;

    /// <summary>The library needs a number. The limits of its requests are those of <see cref="RaftStream"/>.</summary>
    private static readonly TimeSpan NoRequestTimeout = TimeSpan.FromDays(20);

    private readonly RaftCluster _cluster;

    public LibraryEngine(RaftEngineDependencies dependencies)
    {
        var options = dependencies.Options;
        var transport = dependencies.Transport;
        var shortest = (int)options.ShortestElectionTimeout.TotalMilliseconds;
        _cluster = new RaftCluster(new RaftCluster.CustomTransportConfiguration(transport.EndPoint, transport, transport)
        {
            ConfigurationStorage = dependencies.Members,
            ColdStart = false,
            LowerElectionTimeout = shortest,
            UpperElectionTimeout = shortest + (int)Math.Clamp(options.ElectionTimeout.TotalMilliseconds / 2, 1, int.MaxValue / 4),
            HeartbeatThreshold = 0.25,
            ConnectTimeout = options.ShortestElectionTimeout,
            RequestTimeout = NoRequestTimeout,

            // The next heartbeat waits for a majority to have a long entry. A member that has it earlier must not depose the leader.
            AggressiveLeaderStickiness = true,
            WarmupRounds = WarmupRounds + (int)((options.TrailingLogs + options.SnapshotThreshold) / options.MaxAppendEntries),
            LoggerFactory = dependencies.Loggers,
        })
        {
            AuditTrail = dependencies.Log,
        };
        _cluster.LeaderChanged += (_, leader) => LeaderChanged?.Invoke(leader is null ? null : GetPeer(leader));
    }

    public event Action<PeerId?>? LeaderChanged;

    public PeerId? Leader => _cluster.Leader is { } leader ? GetPeer(leader) : null;

    public CancellationToken LeadershipToken => _cluster.LeadershipToken;

    public Task StartAsync(CancellationToken cancellationToken) => _cluster.StartAsync(cancellationToken);

    public async Task<PeerId> WaitForLeaderAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        GetPeer(await _cluster.WaitForLeaderAsync(timeout, cancellationToken));

    public async ValueTask ReplicateAsync(ReadOnlyMemory<byte> entry, CancellationToken cancellationToken) =>
        await _cluster.ReplicateAsync(entry, null, cancellationToken);

    public ValueTask ForceReplicationAsync(CancellationToken cancellationToken) => _cluster.ForceReplicationAsync(cancellationToken);

    public Task<bool> AddMemberAsync(PeerId peer, CancellationToken cancellationToken) =>
        _cluster.AddMemberAsync(new RaftEndPoint(peer), cancellationToken);

    public Task<bool> RemoveMemberAsync(PeerId peer, CancellationToken cancellationToken) =>
        _cluster.RemoveMemberAsync(new RaftEndPoint(peer), cancellationToken);

    public async Task StepAsideAsync(CancellationToken cancellationToken) => await _cluster.EnableStandbyModeAsync(cancellationToken);

    public async Task StepForwardAsync(CancellationToken cancellationToken) => await _cluster.RevertToNormalModeAsync(cancellationToken);

    public async ValueTask DisposeAsync()
    {
        await _cluster.StopAsync(CancellationToken.None);
        await _cluster.DisposeAsync();
    }

    private static PeerId GetPeer(RaftClusterMember member) => ((RaftEndPoint)member.EndPoint).Peer;
}
