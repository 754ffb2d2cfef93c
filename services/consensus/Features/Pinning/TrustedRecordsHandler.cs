using Cluster.Consensus.Census;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Google.Protobuf;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Pinning;

/// <summary>Sends the local records to a follower that has changes which no trusted member has. Thread-safe.</summary>
public sealed class TrustedRecordsHandler(IConsensus consensus, RoundApiService rounds, ClusterOptions options, TimeProvider timeProvider)
{
    private static readonly TimeSpan AnnouncementTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Any peer may call, so all calls together get at most one round in this time.</summary>
    private static readonly TimeSpan RoundInterval = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();
    private long? _lastRound;

    public async Task<V1.TrustedRecordsResponse> HandleAsync(
        PeerId caller, V1.TrustedRecordsRequest request, CancellationToken cancellationToken)
    {
        CopyLimits.ThrowIfTooMany(request.Cids.Count);
        Cid[] cids = [.. request.Cids.Select(static cid => cid.ToCid())];
        if (options.FollowerMode
            || await consensus.TryReachAsync(caller, request.Position.Memory, AnnouncementTimeout, timeProvider, cancellationToken)
            || !TryBeginRound())
        {
            return new();
        }

        // The follower has its changes from trusted peers. One that is missing after a round with all of them can never arrive.
        var round = await rounds.MakeRoundAsync(cancellationToken);
        if (round is not { HasMajority: true, Missing.Count: 0 } || consensus.AwaitsOlderChanges()
            || consensus.Includes(request.Position.Span))
        {
            return new();
        }

        var response = new V1.TrustedRecordsResponse { Records = { cids.Select(Describe) } };
        response.Position = ByteString.CopyFrom(consensus.GetPosition());
        return response;
    }

    private bool TryBeginRound()
    {
        lock (_lock)
        {
            if (_lastRound is { } last && timeProvider.GetElapsedTime(last) < RoundInterval)
                return false;
            _lastRound = timeProvider.GetTimestamp();
            return true;
        }
    }

    private V1.TrustedRecord Describe(Cid cid)
    {
        var record = new V1.TrustedRecord { Cid = cid.ToByteString() };
        if (consensus.State.Find(cid) is { } pin)
        {
            record.Listed = new()
            {
                Allocations = { (pin.Allocations ?? []).Select(static peer => peer.ToByteString()) },
                LeavingPeers = { pin.LeavingPeers.Select(static peer => peer.ToByteString()) },
                ReplicationMin = pin.Options.Replication.Minimum,
                ReplicationMax = pin.Options.Replication.Maximum,
            };
        }
        else if (consensus.State.History.Find(cid) is { } removal)
        {
            record.RemovedSeconds = ulong.CreateSaturating((timeProvider.GetUtcNow() - removal.RemovedAt).TotalSeconds);
        }

        return record;
    }
}
