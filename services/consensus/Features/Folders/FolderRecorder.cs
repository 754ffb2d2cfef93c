using System.Collections.Concurrent;
using Cluster.Consensus.Census;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Serving;
using Cluster.Pinset.SystemRecords;
using Google.Protobuf;
using Libp2p;
using Action = Cluster.Contracts.V1.FolderCall.ActionOneofCase;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Folders;

/// <summary>
/// Both sides of the calls to the one peer that writes the records of folders. That is the Raft leader, or else the connected trusted
/// peer with the lowest ID, as far as it has the protocol. Two coordinators lose nothing, but can give a folder two heads. Thread-safe.
/// </summary>
internal sealed class FolderRecorder(
    IPeerCalls calls, IConsensus consensus, VersionCommitter committer, FolderTurns turns, SharedCatchUp catchUp, PinPlanner planner,
    Readiness readiness, ClusterOptions options, TimeProvider timeProvider, ILogger logger)
{
    /// <summary>After a pause of this length, another peer may have coordinated meanwhile.</summary>
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(2);

    /// <summary>The time for which a peer that hangs is passed over, so that it delays only one change.</summary>
    private static readonly TimeSpan SilenceTtl = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan ArrivalDelay = TimeSpan.FromMilliseconds(50);

    /// <summary>After this time, the announcement of a missing change has probably been lost, so the change is fetched.</summary>
    private static readonly TimeSpan AnnouncementTimeout = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<PeerId, long> _silentSince = new();
    private long _actedAt;

    /// <summary>Waiting changes have streams of their own, or they could keep out the commit for which they wait.</summary>
    public static PeerMethod<V1.FolderCall, V1.FolderAnswer> TurnMethod { get; } = CreateMethod("/cluster-micro/folder-turns/1.0.0");

    public static PeerMethod<V1.FolderCall, V1.FolderAnswer> Method { get; } = CreateMethod("/cluster-micro/folders/1.0.0");

    /// <summary>Returns whether the local peer coordinates.</summary>
    public async Task<bool> IsLocalAsync(CancellationToken cancellationToken) =>
        (await AskAsync(new() { Probe = new() }, cancellationToken)).Peer == calls.LocalPeer;

    /// <summary>Has the coordinator act on a folder, and returns when the local pinset has the result.</summary>
    /// <exception cref="ClusterException">It has refused. If the kind is Unavailable, it may have acted all the same.</exception>
    public async Task<V1.FolderAnswer> CallAsync(FolderKey folder, PinScope? scope, V1.FolderCall call, CancellationToken cancellationToken)
    {
        planner.ThrowIfFollower();
        call.Owner = folder.Owner;
        call.Name = folder.Name;
        call.Author = scope?.Author ?? "";
        call.KeyId = scope?.KeyId ?? "";
        call.Position = ByteString.CopyFrom(consensus.GetPosition());
        var (peer, answer) = await AskAsync(call, cancellationToken);
        if (answer.Error is { } error)
            throw GrpcErrors.ToCluster(error);

        // A change that begins without them is refused at its commit, and a reader sees them a moment later.
        await TryReachAsync(peer, answer.Position.Memory, cancellationToken);
        return answer;
    }

    public async Task<V1.FolderAnswer> HandleAsync(PeerId caller, V1.FolderCall call, CancellationToken cancellationToken)
    {
        if (options.FollowerMode || (caller != calls.LocalPeer && (!readiness.IsReady || readiness.IsStopping)))
            return new() { Declined = true };
        var folder = new FolderKey(call.Owner, call.Name);
        try
        {
            var answer = await ActAsync(caller, folder, call, cancellationToken);
            answer.Position = ByteString.CopyFrom(consensus.GetPosition());
            return answer;
        }
        catch (ClusterException error)
        {
            return new() { Error = GrpcErrors.ItemOf(error, logger) };
        }
        finally
        {
            if ((call.Commit?.Id ?? call.End?.Id) is { } id)
                turns.End(folder, id);
        }
    }

    private static PeerMethod<V1.FolderCall, V1.FolderAnswer> CreateMethod(string protocol) => new()
    {
        Protocol = protocol,
        Request = FrameCodec.Of(V1.FolderCall.Parser),
        Response = FrameCodec.Of(V1.FolderAnswer.Parser),
        MaxRequestBytes = 4 << 20,
        MaxStreamsPerPeer = 64,
    };

    private async Task<V1.FolderAnswer> ActAsync(PeerId caller, FolderKey folder, V1.FolderCall call, CancellationToken cancellationToken)
    {
        if (call is { ActionCase: Action.Probe } or { End.StagedRoot.IsEmpty: true })
            return new();
        if (!await consensus.SynchronizeAsync(cancellationToken)
            && (Volatile.Read(ref _actedAt) is var last && (last == 0 || timeProvider.GetElapsedTime(last) > MaxPause)))
        {
            await catchUp.WaitAsync(cancellationToken);
        }

        Volatile.Write(ref _actedAt, timeProvider.GetTimestamp());
        if (call.Turn is { } turn)
            return new() { Again = !await turns.TryBeginAsync(folder, turn.Id, TimeSpan.FromSeconds(turn.Seconds), cancellationToken) };
        return await TryReachAsync(caller, call.Position.Memory, cancellationToken)
            ? await committer.ActAsync(folder, call, cancellationToken)
            : throw new ClusterException(
                ClusterErrorKind.FailedPrecondition, "the peer that orders the versions lacks recent changes of this one. Try again");
    }

    private async Task<(PeerId Peer, V1.FolderAnswer Answer)> AskAsync(V1.FolderCall call, CancellationToken cancellationToken)
    {
        var leader = consensus.Leader;
        var candidates = (await consensus.PeersAsync(cancellationToken)).Where(MayCoordinate).Union([calls.LocalPeer])
            .OrderByDescending(peer => peer == leader).ThenBy(static peer => peer);
        PeerError? lost = null;
        foreach (var peer in candidates)
        {
            var result = await calls.CallAsync(peer, call.Turn is null ? Method : TurnMethod, call, cancellationToken);

            // The next peer writes the same record if this one has committed it. Its refusal, however, would prove nothing.
            if (result.Value is { Declined: false } answer && (lost is null || answer.Error is null))
                return (peer, answer);
            if (result.Error?.Kind == PeerFailure.TimedOut)
                _silentSince[peer] = timeProvider.GetTimestamp();
            if (result.Error?.Kind is PeerFailure.TimedOut or PeerFailure.Unreachable && call.Turn is null)
                lost = result.Error;

            // A busy peer goes on coordinating for the others.
            if (result.Value is { Declined: false } || result.Error?.Kind == PeerFailure.Busy || peer == calls.LocalPeer)
                break;
        }

        throw new ClusterException(
            ClusterErrorKind.Unavailable,
            $"the peer that orders the versions has not answered ({(lost ?? PeerError.Busy).Message}). "
            + "See in 'folder versions' whether the change was made");
    }

    private bool MayCoordinate(PeerId peer) => consensus.IsTrusted(peer) && calls.IsConnected(peer)
        && !(_silentSince.TryGetValue(peer, out var since) && timeProvider.GetElapsedTime(since) < SilenceTtl);

    private async Task<bool> TryReachAsync(PeerId peer, ReadOnlyMemory<byte> position, CancellationToken cancellationToken)
    {
        if (peer == calls.LocalPeer || await consensus.SynchronizeAsync(cancellationToken))
            return true;

        // Usually the missing change is a version, whose arrival saves the wait for the next poll.
        var replaced = consensus.State.Folders.Current.WhenReplaced;
        if (!consensus.Includes(position.Span))
            await replaced.WaitAsync(ArrivalDelay, timeProvider, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (await consensus.TryReachAsync(peer, position, AnnouncementTimeout, timeProvider, cancellationToken))
            return true;
        await catchUp.WaitAsync(cancellationToken);
        return await consensus.TryReachAsync(peer, position, timeProvider, cancellationToken);
    }
}
