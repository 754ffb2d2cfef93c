using System.Buffers.Binary;
using Cluster.Consensus.Census;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Hosting.Clocks;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Libp2p;

namespace Cluster.Consensus.Pinning;

/// <summary>Asks the known members for their clocks and for the position of their pinsets, and answers them in turn. Thread-safe.</summary>
public sealed class MajorityClock(
    IConsensus consensus, IPeerCalls calls, MemberPoll poll, KnownMembers known, MetricCache metrics, INetworkView network,
    TimeProvider timeProvider, ClockGuard? guard = null) : IExpiryClock
{
    private const int MaxWitnesses = 8;

    private static readonly TimeSpan MaxDifference = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The request is empty. The response is the Unix time in nanoseconds (8 bytes, big-endian), followed by the position.
    /// </summary>
    public static PeerMethod<byte[], byte[]> Method { get; } = new()
    {
        Protocol = "/cluster-micro/clock/1.0.0",
        Request = FrameCodec.Bytes,
        Response = FrameCodec.Bytes,
        MaxStreamsPerPeer = 4,

        // A peer that is not trusted needs rounds too, and the position says no more than the heads that are broadcast.
        Access = PeerAccess.Anyone,
        Timeout = TimeSpan.FromSeconds(5),
    };

    /// <summary>The vote of the local peer, which leaves out a jump that is in doubt.</summary>
    private long LocalVote => GoTime.FromDateTimeOffset(guard?.GetSafeTime() ?? timeProvider.GetUtcNow()).UnixNanoseconds;

    /// <inheritdoc/>
    public async Task<GoTime?> GetAgreedTimeAsync(CancellationToken cancellationToken)
    {
        var (quorum, asked, pinging) = await FindMembersAsync(cancellationToken);
        if (!quorum.IsReachedBy(asked))
            return null;

        await consensus.SynchronizeAsync(cancellationToken);
        await consensus.CaughtUpAsync(cancellationToken);
        var votes = await Task.WhenAll(asked.Select(peer => ReadClockAsync(peer, pinging.Contains(peer), cancellationToken)));

        // In falling order, every time is one that all the clocks before it have reached.
        var times = votes.OfType<long>().OrderDescending().ToArray();
        return times.Length >= quorum.Size ? GoTime.FromUnix(0, times[quorum.Size - 1]) : null;
    }

    /// <summary>Merges the present changes of the known members, and returns those for which that has succeeded.</summary>
    public async Task<(Quorum Quorum, IReadOnlyList<PeerId> Merged)> MergeAllAsync(CancellationToken cancellationToken)
    {
        var (quorum, asked, pinging) = await FindMembersAsync(cancellationToken);
        var votes = await Task.WhenAll(asked.Select(peer => ReadClockAsync(peer, pinging.Contains(peer), cancellationToken)));
        return (quorum, [.. asked.Where((_, i) => votes[i] is not null)]);
    }

    /// <summary>
    /// Returns whether another member reports the time of the local wall clock. Members whose clocks have jumped ahead together do not
    /// confirm each other, because each reports its time without the jump.
    /// </summary>
    public async Task<bool> IsConfirmedAsync(CancellationToken cancellationToken)
    {
        var others = (await known.GetQuorumAsync(cancellationToken)).Members
            .Where(peer => peer != calls.LocalPeer && calls.IsConnected(peer)).Take(MaxWitnesses);
        var results = await Task.WhenAll(others.Select(peer => calls.CallAsync(peer, Method, [], cancellationToken)));
        double now = GoTime.Now(timeProvider).UnixNanoseconds;
        return results.Any(result => result.Value is { Length: >= sizeof(long) } response
            && Math.Abs(now - BinaryPrimitives.ReadInt64BigEndian(response)) <= MaxDifference.TotalNanoseconds);
    }

    /// <summary>Responds to a member.</summary>
    public Task<byte[]> HandleAsync(PeerId caller, byte[] request, CancellationToken cancellationToken)
    {
        // The time comes first, so the position has every change that was made before that time.
        var time = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(time, LocalVote);
        return Task.FromResult<byte[]>([.. time, .. consensus.GetPosition()]);
    }

    /// <summary>A member without pings and without a connection is not asked, because a dial would take long.</summary>
    private async Task<(Quorum Quorum, PeerId[] Asked, HashSet<PeerId> Pinging)> FindMembersAsync(CancellationToken cancellationToken)
    {
        var quorum = AddConnectedDrainingPeers(await known.GetQuorumAsync(cancellationToken));
        var pinging = metrics.Latest("ping").Select(ping => ping.Peer).ToHashSet();
        PeerId[] asked = [.. quorum.Members.Where(peer => peer == calls.LocalPeer || pinging.Contains(peer) || calls.IsConnected(peer))];
        return (quorum, asked, pinging);
    }

    /// <summary>
    /// A draining peer is a known member only while its pings are valid, and a clock that jumps ahead makes all pings look expired. The
    /// peer with the wrong clock could then be a majority by itself, so a draining peer votes for as long as it is connected.
    /// </summary>
    private Quorum AddConnectedDrainingPeers(Quorum quorum)
    {
        var draining = consensus.State.Jobs.All.Where(static job => job.Type == ClusterJobType.Drain).Select(static job => job.Peer);
        var voters = draining.Where(peer => consensus.IsMember(peer) && consensus.IsTrusted(peer) && calls.IsConnected(peer));
        return new(quorum.Members.Union(voters).ToHashSet());
    }

    /// <summary>Returns the time of a member, once its changes are merged; null if it does not count.</summary>
    private async Task<long?> ReadClockAsync(PeerId peer, bool sendsPings, CancellationToken cancellationToken)
    {
        if (peer == calls.LocalPeer)
            return LocalVote;
        return await poll.MergeAsync(peer, Method, [], ReadPosition, PositionWaiter.Timeout, cancellationToken) switch
        {
            Responded<byte[]>(var response) => BinaryPrimitives.ReadInt64BigEndian(response),
            OlderMember<byte[]> => sendsPings ? EstimateFromPings() : null,
            Unmerged<byte[]> or Distrusting<byte[]> or Silent<byte[]> => null,
        };

        static ReadOnlyMemory<byte>? ReadPosition(byte[] response) =>
            response.Length >= sizeof(long) ? new ReadOnlyMemory<byte>?(response.AsMemory(sizeof(long))) : default;
    }

    /// <summary>The pings of an older member are all that tells its time.</summary>
    private long EstimateFromPings() =>
        Math.Min(LocalVote, GoTime.Now(timeProvider).Add(GoDuration.FromTimeSpan(-network.ClockLead)).UnixNanoseconds);
}
