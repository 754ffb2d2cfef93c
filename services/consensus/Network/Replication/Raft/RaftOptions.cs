using Cluster.Consensus.Replication;
using Cluster.Model.Configuration;
using Cluster.Pinset.RaftStore;
using Libp2p;

namespace Cluster.Consensus.RaftReplication;

/// <summary>Options of the component, from <c>consensus.raft</c>.</summary>
public sealed record RaftOptions
{
    /// <summary>Folder of the pinset, the log and the list of members.</summary>
    public required RaftDataFolder Folder { get; init; }

    /// <summary>The members of a cluster that starts, without this peer.</summary>
    public IReadOnlyList<PeerId> InitPeerset { get; init; } = [];

    /// <summary>Whether the peer joins a running cluster, which will tell it the members.</summary>
    public bool Joins { get; init; }

    /// <summary>Time after which a write without a leader is refused.</summary>
    public TimeSpan WaitForLeader { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>Timeout of a call to the leader, counted from the last time at which entries moved.</summary>
    public TimeSpan NetworkTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Attempts to commit after the first one.</summary>
    public int CommitRetries { get; init; } = 1;

    /// <summary>Pause between them.</summary>
    public TimeSpan CommitRetryDelay { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>Shortest time without a sign of the leader after which a member calls an election.</summary>
    public TimeSpan HeartbeatTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Members wait up to half of it longer, each a random time, so that they do not vote against each other.</summary>
    public TimeSpan ElectionTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Log entries in a request to a member that lags.</summary>
    public int MaxAppendEntries { get; init; } = 64;

    /// <summary>Entries kept for members that lag.</summary>
    public long TrailingLogs { get; init; } = 10_240;

    /// <summary>Further entries after which the log is shortened.</summary>
    public long SnapshotThreshold { get; init; } = 8192;

    /// <summary>Backups kept when the data is put aside.</summary>
    public int BackupsRotate { get; init; } = 6;

    /// <summary>The kinds of operations of this peer.</summary>
    /// <remarks>Every release that can be a member knows claims, so a member that is down does not put their use off.</remarks>
    public OperationKinds Kinds { get; init; } = OperationKinds.Current with
    {
        Assumed = [.. OperationKinds.Current.Understood.Where(static kind => kind <= StateOperationKind.UseClaims)],
    };

    /// <summary><see cref="HeartbeatTimeout"/> within the range that the library accepts.</summary>
    internal TimeSpan ShortestElectionTimeout => TimeSpan.FromMilliseconds((int)Math.Clamp(HeartbeatTimeout.TotalMilliseconds, 5, int.MaxValue / 4));

    /// <summary>Creates the engine. A simulation has its own.</summary>
    internal Func<RaftEngineDependencies, IRaftEngine> CreateEngine { get; init; } = static dependencies => new LibraryEngine(dependencies);

    /// <summary>Runs the work of the log later, in place of its thread. A simulation sets it.</summary>
    internal Action<Func<Task>>? ScheduleLogWork { get; init; }

    /// <summary>Reads them.</summary>
    public static RaftOptions From(RaftSection section, bool joins)
    {
        ArgumentNullException.ThrowIfNull(section);
        return new RaftOptions
        {
            Folder = new RaftDataFolder(section.DataPath),
            InitPeerset = section.InitPeerset,
            Joins = joins,
            WaitForLeader = section.WaitForLeaderTimeout.ToTimeSpan(),
            NetworkTimeout = section.NetworkTimeout.ToTimeSpan(),
            CommitRetries = section.CommitRetries,
            CommitRetryDelay = section.CommitRetryDelay.ToTimeSpan(),
            HeartbeatTimeout = section.HeartbeatTimeout.ToTimeSpan(),
            ElectionTimeout = section.ElectionTimeout.ToTimeSpan(),
            MaxAppendEntries = section.MaxAppendEntries,
            TrailingLogs = (long)Math.Min(section.TrailingLogs, MaxEntries),
            SnapshotThreshold = (long)Math.Min(section.SnapshotThreshold, MaxEntries),
            BackupsRotate = section.BackupsRotate,
        };
    }

    /// <summary>The header of each entry is in memory, about 100 bytes.</summary>
    private const ulong MaxEntries = 131_072;
}
