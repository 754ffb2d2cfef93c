using DotNext.Net.Cluster.Consensus.Raft;
using Libp2p;

namespace Cluster.Consensus.RaftReplication;

/// <summary>
/// The elections and the sending of entries. They are the work of the Raft library, whose timers follow the real time, so the simulated
/// cluster has an engine of its own around the same log and transport.
/// </summary>
internal interface IRaftEngine : IAsyncDisposable
{
    /// <summary>Raised with the new leader, or with null if there is none.</summary>
    event Action<PeerId?>? LeaderChanged;

    /// <summary>The leader, as far as this peer knows.</summary>
    PeerId? Leader { get; }

    /// <summary>A token that is cancelled unless this peer leads, and has committed an entry of its own term.</summary>
    CancellationToken LeadershipToken { get; }

    Task StartAsync(CancellationToken cancellationToken);

    /// <exception cref="TimeoutException">There is no leader in time.</exception>
    Task<PeerId> WaitForLeaderAsync(TimeSpan timeout, CancellationToken cancellationToken);

    /// <summary>Appends an entry, and returns when it is applied here.</summary>
    /// <exception cref="NotLeaderException">This peer does not lead. With an inner exception, it led when the call began.</exception>
    ValueTask ReplicateAsync(ReadOnlyMemory<byte> entry, CancellationToken cancellationToken);

    /// <summary>Sends to all members at once, and returns when a majority has answered.</summary>
    /// <exception cref="NotLeaderException">This peer does not lead.</exception>
    ValueTask ForceReplicationAsync(CancellationToken cancellationToken);

    /// <summary>Sends the log to a peer, and then adds it. Returns false while it lacks entries.</summary>
    Task<bool> AddMemberAsync(PeerId peer, CancellationToken cancellationToken);

    /// <summary>Removes a member. Returns false if the peer is none.</summary>
    Task<bool> RemoveMemberAsync(PeerId peer, CancellationToken cancellationToken);

    /// <summary>Follows without standing for election, until <see cref="StepForwardAsync"/>.</summary>
    Task StepAsideAsync(CancellationToken cancellationToken);

    Task StepForwardAsync(CancellationToken cancellationToken);
}

/// <summary>The parts of a peer on which its engine works.</summary>
/// <param name="Options">The configuration.</param>
/// <param name="Log">The entries, the term and the vote.</param>
/// <param name="Members">The stored list of members.</param>
/// <param name="Transport">The streams to the other members.</param>
/// <param name="Loggers">Creates the loggers of the library.</param>
internal sealed record RaftEngineDependencies(
    RaftOptions Options, RaftLog Log, RaftMemberFile Members, RaftTransport Transport, ILoggerFactory Loggers);
