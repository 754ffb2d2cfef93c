using Cluster.Consensus.Allocation;
using Cluster.Consensus.Census;
using Cluster.Consensus.Clients;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.PublicApi;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Libp2p;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Counts and lists the copies of pins for clients.</summary>
public sealed class CopyQueries(
    ICopyCensus census, ICopyConfirmer confirmer, IConsensus consensus, KnownMembers knownMembers, LocalPeer local, MetricCache metrics,
    IClusterDagReader dags, FollowerSampler sampler, PassedSamples samples, IUnreportedUploads uploads, PeerDescriber describer,
    MajorityCheck majority, TimeProvider timeProvider)
{
    private const int MaxPageBytes = 64 << 10;

    private readonly SharedCount _refreshedCount = new(census, new CensusQuery { Refresh = true, SizesFrom = local.Id });

    /// <summary>Counts pins by health and copies by peer.</summary>
    public async Task<Api.CountCopiesResponse> CountForApiAsync(V1.CountCopiesRequest request, CancellationToken cancellationToken) =>
        ToApi(await SummarizeAsync(request, cancellationToken));

    /// <summary>Converts the result of <see cref="SummarizeAsync"/> for the public API.</summary>
    public Api.CountCopiesResponse ToApi(CensusSummary summary)
    {
        var count = CopyMapper.ToMessage(ToMessage(summary));
        count.Pins.BreakingRule = summary.BreakingRule;
        count.Pins.LimitedByRule = summary.LimitedByRule;
        count.Pins.OnOneMachine = summary.OnOneMachine;
        count.Pins.InTooFewRegions = summary.InTooFewRegions;
        count.Pins.LastCopy = summary.DownToOneCopy;
        count.Pins.LastCopyAtMinimum = summary.DownToOneCopyAtMinimum;
        count.Pins.LackingSecondCopy = summary.LackingSecondCopy;
        count.Pins.SingleCopy = summary.WithSingleCopy;
        if (summary.Peers.Count(peer => metrics.IsVolunteer(peer.Peer)) is > 0 and var volunteers)
            count.Volunteers = new(summary.Coverage) { Peers = volunteers };
        return count;
    }

    /// <summary>Converts counted pins for the public API, and adds the state of their placement rules.</summary>
    public IEnumerable<Api.CountedPin> ToApi(params IEnumerable<V1.CountedPin> pins)
    {
        var rules = new RuleAudit(consensus, metrics, describer);
        foreach (var pin in pins)
        {
            var message = CopyMapper.ToMessage(pin);
            if (rules.Judge(consensus.State.Find(pin.Cid.ToCid())) is { } verdict)
            {
                message.Rule = verdict.Rule.ToString();
                message.RuleProblems.Add(pin.Health == PinHealth.Healthy ? [] : rules.Describe(verdict, pin.Needed));
            }

            yield return message;
        }
    }

    /// <summary>Converts the causes that a check of a stop has found, the most frequent first.</summary>
    public IEnumerable<Api.StopObstacle> ListObstacles(CensusSummary summary) =>
        from each in summary.StopCauses
        orderby each.Value descending, each.Key.Reason, each.Key.Peer
        let maintenance = consensus.State.Jobs.Find(ClusterJobType.Maintenance, each.Key.Peer, timeProvider.GetUtcNow())
        select new Api.StopObstacle
        {
            Reason = each.Key.Reason,
            Peer = each.Key.Peer.IsDefined ? ToMessage(each.Key.Peer).ToApi() : null,
            Pins = each.Value,
            MaintenanceEndTime = maintenance?.Until?.ToTimestamp(),
        };

    /// <summary>Passes pages of pins to a function, until that returns false.</summary>
    public async Task ListAsync(
        V1.ListCopiesRequest request, Func<V1.ListCopiesResponse, Task<bool>> visit, CancellationToken cancellationToken)
    {
        var page = new V1.ListCopiesResponse();
        var bytes = 0;
        var wantsMore = true;
        var query = await CreateQueryAsync(request.Stopping, cancellationToken);
        if (!request.After.IsEmpty)
            query = query with { After = request.After.ToCid(), Refresh = false };
        if (request.Health is not PinHealth.Unspecified and var health)
            query = query with { Filter = count => count.Health == health };
        if (request.SingleCopy)
            query = query with { Filter = static count => count.IsSingle };
        if (request.Stopping.Count == 0)
            await census.TakeAsync(query with { VisitsRoots = true }, AddAsync, cancellationToken);
        else
            await CreateStopCheck(erasesAfter: null).WalkAsync(query, AddIfAtRiskAsync, cancellationToken);
        if (wantsMore)
            await visit(page);

        async ValueTask<bool> AddIfAtRiskAsync(PinCensus pin, StopRisk risk) =>
            risk is StopRisk.None or StopRisk.NothingStored || await AddAsync(pin);

        async ValueTask<bool> AddAsync(PinCensus pin)
        {
            page.Pins.Add(ToMessage(pin));
            bytes += page.Pins[^1].CalculateSize();
            if (bytes >= MaxPageBytes)
            {
                wantsMore = await visit(page);
                page = new V1.ListCopiesResponse();
                bytes = 0;
            }

            return wantsMore;
        }
    }

    public async Task<V1.CountedPin> GetAsync(Ipld.Cid cid, CancellationToken cancellationToken)
    {
        var stored = await GetStoredCidsAsync(cid, cancellationToken);
        List<V1.CountedPin> counts = [];
        foreach (var chunk in stored.Distinct().Chunk(CopyLimits.MaxCids))
            await census.TakeAsync(new CensusQuery { Cids = chunk, Refresh = true }, AddAsync, cancellationToken);
        if (consensus.State.Find(cid) is { Type: PinType.Meta } root)
            return ShardedCopies.Count(root, stored, counts);
        return counts is [var count] ? count : throw ClusterException.NotPinned();

        ValueTask<bool> AddAsync(PinCensus pin)
        {
            counts.Add(ToMessage(pin));
            return new(true);
        }
    }

    public async Task<IEnumerable<V1.NamedPeer>> ListPeerNamesAsync(CancellationToken cancellationToken) =>
        (await GetPeersAsync(cancellationToken)).Select(ToMessage);

    /// <summary>A file whose list of shards is lost has no shard that could be counted.</summary>
    private async Task<IReadOnlyList<Ipld.Cid>> GetStoredCidsAsync(Ipld.Cid cid, CancellationToken cancellationToken)
    {
        try
        {
            return await dags.GetStoredCidsAsync(consensus.State, cid, cancellationToken);
        }
        catch (ClusterException error) when (ShardLists.IsLost(error))
        {
            return [];
        }
    }

    private StopCheck CreateStopCheck(TimeSpan? erasesAfter)
    {
        if (erasesAfter is not { } waited)
            return new(consensus.State, census, confirmer, new(), timeProvider);

        // As in a drain, later pins need no release delay, or steady ingest would keep the check from ever passing.
        var began = (timeProvider.GetUtcNow() - waited).ToUnixTimeSeconds();
        var terms = new StopCheckOptions { IsDrain = true, Waited = waited, NeedsReleaseDelay = pin => pin.Timestamp.UnixSeconds <= began };
        return new(consensus.State, census, confirmer, terms, timeProvider);
    }

    /// <param name="request">The count, or the peers of a stop.</param>
    /// <param name="cancellationToken">Cancels the count.</param>
    /// <param name="erasesAfter">If the disks of those peers will be erased, the time for which the caller has been waiting.</param>
    internal async Task<CensusSummary> SummarizeAsync(
        V1.CountCopiesRequest request, CancellationToken cancellationToken, TimeSpan? erasesAfter = null)
    {
        if (request is { Stopping.Count: 0, Silent.Count: 0, WithoutRefresh: false })
            return await _refreshedCount.TakeAsync(cancellationToken);
        var query = await CreateQueryAsync(request.Stopping, cancellationToken) with
        {
            Refresh = !request.WithoutRefresh,
            Silent = [.. request.Silent.Select(static peer => peer.ToPeerId())],
        };
        return request.Stopping.Count > 0
            ? await CheckStopAsync(query, erasesAfter, cancellationToken)
            : await census.TakeAsync(query, null, cancellationToken);
    }

    /// <exception cref="ClusterException">
    /// No known pin stands against the stop, but it would cost the Raft majority, or a peer may have a pin that is unknown here.
    /// </exception>
    private async Task<CensusSummary> CheckStopAsync(CensusQuery query, TimeSpan? erasesAfter, CancellationToken cancellationToken)
    {
        // The peers are asked before the census, because that makes them merge the records of all senders that do respond.
        var unreported = await Task.WhenAll(query.Leaving.Select(peer => uploads.FindAsync(peer, cancellationToken)));
        var summary = await CreateStopCheck(erasesAfter).CountAsync(query, cancellationToken);
        var obstacle = await majority.FindObstacleAsync(summary, [.. query.Leaving], cancellationToken);
        var doubts = query.Leaving.Zip(unreported, FindDoubt);
        var refusal = ClusterException.Join([obstacle, .. doubts, summary.LosesPinset ? RefuseForPinset() : null]);

        // A doubt may pass while the copies are verified, but a majority does not come by waiting.
        var isOnlyReason = summary.LastCopies == 0 || (obstacle is not null && summary.LastCopies == summary.Verifying);
        return refusal is not null && isOnlyReason ? throw refusal : summary with { Refusal = refusal };

        ClusterException? FindDoubt(PeerId peer, V1.BeginCheckResponse.Types.Upload[]? awaited) =>
            (awaited, summary.Peers.FirstOrDefault(each => each.Peer == peer)) switch
            {
                ([{ IsLost: true } lost, ..], _) => Refuse(
                    $"{peer} may have the only copy of content whose record was lost; run \"pin add {lost.Cid.ToCid()}\" first, "
                    + "and the same for all that \"health spare --list\" names"),
                ([var upload, ..], _) => Refuse(
                    $"{peer} may have the only copy of an upload that {upload.Sender.ToOptionalPeerId()} has not reported; "
                    + "repeat the command when that peer is running, or drain it if it is gone")
                    .WithCause(ErrorCause.UploadUnreported, ("sender", upload.Sender.ToOptionalPeerId())),
                (null, { Presence: PeerPresence.Present }) => Refuse(
                    $"{peer} has not listed its latest uploads in time; repeat the command")
                    .WithCause(ErrorCause.PeerLags, ("lagging", peer)),
                (_, { Presence: PeerPresence.Lagging } lagging) when !consensus.HasExplicitPeerset && consensus.IsTrusted(peer) => Refuse(
                    $"{peer} may have pins that this peer has not heard of ({lagging.Error}); repeat the command when it has caught up")
                    .WithCause(ErrorCause.PeerLags, ("lagging", peer)),
                _ => null,
            };

        static ClusterException RefuseForPinset() =>
            Refuse("no other trusted peer that stays has confirmed the pinset; start one, or use \"peers maintenance\" for a reboot")
                .WithCause(ErrorCause.PinsetUnconfirmed);

        static ClusterException Refuse(string text) => new(ClusterErrorKind.FailedPrecondition, text);
    }

    private async Task<PeerId[]> GetPeersAsync(CancellationToken cancellationToken)
    {
        var members = await consensus.PeersAsync(cancellationToken);
        var known = await knownMembers.GetQuorumAsync(cancellationToken);
        using var snapshot = consensus.State.CreateSnapshot();

        // A drained peer that has stopped is neither a member nor allocated, but its job is still to be cancelled.
        var withJobs = consensus.State.Jobs.All.Where(job => job.Type is ClusterJobType.Drain or ClusterJobType.Maintenance)
            .Select(job => job.Peer);
        return [.. members.Union(known.Members).Union(snapshot.GetAllocatedPeers()).Union(withJobs)];
    }

    private async Task<CensusQuery> CreateQueryAsync(IEnumerable<ByteString> stopping, CancellationToken cancellationToken)
    {
        PeerId[] peers = [.. stopping.Select(peer => peer.ToPeerId())];

        // A wrong ID, such as that of an IPFS daemon, holds nothing and would always be safe to stop.
        if (peers.Except(await GetPeersAsync(cancellationToken)).ToArray() is [var unknown, ..])
            throw new ClusterException(ClusterErrorKind.NotFound, $"{unknown} is not a peer of this cluster, and has no allocations");
        return new CensusQuery
        {
            Leaving = peers,
            Refresh = true,
            Filter = peers.Length > 0 ? null : static count => count.Health != PinHealth.Healthy || count.LacksSecondCopy,
        };
    }

    private V1.CountCopiesResponse ToMessage(CensusSummary summary) => new()
    {
        Pins = { summary.Pins.ToDictionary(pins => (int)pins.Key, pins => pins.Value) },
        LastCopies = summary.LastCopies,
        Verifying = summary.Verifying,
        Peers = { summary.Peers.Select(ToMessage) },
    };

    private V1.NamedPeer ToMessage(PeerId peer) =>
        new() { Id = peer.ToByteString(), Name = peer == local.Id ? local.Name : metrics.PingOf(peer).PeerName };

    private V1.CountCopiesResponse.Types.Holder ToMessage(PeerCensus peer) => new()
    {
        Peer = ToMessage(peer.Peer),
        Presence = peer.Presence,
        Error = peer.Error,
        Follower = sampler.Covers(peer.Peer),
        Sampled = Math.Min(samples.Counts.GetValueOrDefault(peer.Peer), peer.Copies.GetValueOrDefault(CopyState.Good)),
        Copies = { peer.Copies.ToDictionary(copies => (int)copies.Key, copies => copies.Value) },
    };

    internal V1.CountedPin ToMessage(PinCensus pin) => new()
    {
        Cid = pin.Pin.Cid.ToByteString(),
        Name = pin.Pin.Options.Name,
        Health = pin.Count.Health,
        Good = pin.Count.Good,
        Needed = pin.Count.Needed,
        LacksSecondCopy = pin.Count.LacksSecondCopy,
        Holders = { pin.Copies.Select(ToMessage) },
    };

    private V1.CountedPin.Types.Holder ToMessage(PeerCopy copy) => new()
    {
        Peer = ToMessage(copy.Peer),
        Copy = new()
        {
            State = copy.State,
            Error = copy.Error,
            Since = copy.Since?.ToMessage(),
            Size = copy.Size,
            CheckedAt = copy.CheckedAt?.ToMessage(),
            Verified = copy.IsVerified,
            Attempts = copy.Attempts,
            Fetch = copy.Fetch,
            FetchRoute = copy.Route,
        },
    };
}
