using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting;
using Cluster.Hosting.Clients;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Content.Holders;

/// <summary>
/// The way to the holders of a pin, which the content gateway and the public API share. It asks consensus whether a root may be served and
/// who has a whole copy, and remembers the answers for a second. Thread-safe.
/// </summary>
internal sealed class HolderFinder
{
    private static readonly TimeSpan AnswerTtl = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(9);

    /// <summary>The consensus service ends the check of a silent holder long before, so this only guards against its own freeze.</summary>
    private static readonly TimeSpan CheckTimeout = TimeSpan.FromMinutes(1);

    private readonly ServingService.ServingServiceClient _serving;
    private readonly ClusterScrubService.ClusterScrubServiceClient _scrubs;
    private readonly ExpiringCache<(ByteString Peer, ByteString Root), (CheckHolderResponse Response, bool CoversCar)> _wholeCopies;
    private readonly ExpiringCache<(ByteString Peer, ByteString Root), bool> _scrubbed;
    private readonly TimeProvider _timeProvider;
    private readonly ILogger _logger;
    private readonly Lock _lock = new();
    private volatile ExpiringCache<LocateRequest, ContentLocation> _locations;
    private volatile DenialSet _denials = new(new());
    private Task _denialsRead = Task.CompletedTask;

    /// <param name="consensus">The channel for short calls.</param>
    /// <param name="bulk">The channel to the same service for content.</param>
    /// <param name="timeProvider">The clock.</param>
    /// <param name="logger">The log.</param>
    public HolderFinder(CallInvoker consensus, CallInvoker bulk, TimeProvider timeProvider, ILogger logger)
    {
        _serving = new(consensus);
        _scrubs = new(consensus);
        Files = new(bulk);
        Tunnels = bulk;
        _locations = new(AnswerTtl, timeProvider);
        _wholeCopies = new(AnswerTtl, timeProvider);
        _scrubbed = new(TimeSpan.FromHours(1), timeProvider);
        _timeProvider = timeProvider;
        _logger = logger;
        Blocks = new(bulk, timeProvider);
        Order = new(timeProvider);
        Race = new(Order, timeProvider);
    }

    public HolderOrder Order { get; }

    public HolderRace Race { get; }

    public ClusterBlockClient Blocks { get; }

    /// <summary>The client for <c>ReadFromHolder</c>.</summary>
    public ServingService.ServingServiceClient Files { get; }

    /// <summary>The channel for <c>TunnelService</c>.</summary>
    public CallInvoker Tunnels { get; }

    /// <summary>The denials, which are at least as recent as any result of <see cref="LocateAsync"/>.</summary>
    public DenialSet Denials => _denials;

    /// <summary>Forgets all verdicts, including those of running look-ups, so that the next request sees a change.</summary>
    public void ForgetLocations() => _locations = new(AnswerTtl, _timeProvider);

    /// <summary>Returns the verdict on a root, and its holders. The caller must change neither the request nor the result.</summary>
    /// <exception cref="RpcException">The consensus service is unavailable.</exception>
    public async ValueTask<ContentLocation> LocateAsync(LocateRequest request, CancellationToken cancellationToken)
    {
        var locations = _locations;
        if (locations.TryGet(request, out var known))
            return known;
        var started = _timeProvider.GetTimestamp();
        var location = await _serving.LocateAsync(request, Limit(cancellationToken));
        if (location.DenialsRevision != _denials.Revision)
        {
            lock (_lock)
                _denialsRead = ReadDenialsAsync(_denialsRead, location.DenialsRevision);
            await _denialsRead.WaitAsync(cancellationToken);
        }

        // A CID that is unknown now may be added the next moment, and its link must then work at once.
        if (location.Verdict == ServingVerdict.Unknown ? request.Cid.IsEmpty : location.Verdict != ServingVerdict.Unpublished)
            locations.Set(request, location, started);
        return location;
    }

    /// <summary>Asks a peer whether its copy is whole.</summary>
    /// <param name="holder">The peer.</param>
    /// <param name="root">The pinned CID.</param>
    /// <param name="acceptsStatus">Whether the pin status of an older peer is enough.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The description of its IPFS daemon; null for an older peer.</returns>
    /// <exception cref="HolderException">It is not, or the peer cannot tell.</exception>
    public async ValueTask<DescribeStoreResponse?> CheckAsync(
        ContentHolder holder, ByteString root, bool acceptsStatus, CancellationToken cancellationToken) =>
        await AskHolderAsync(holder, root, acceptsStatus, wantsCar: false, cancellationToken);

    /// <summary>Does what <see cref="CheckAsync"/> does, and also makes sure that a CAR cannot crash the peer's IPFS daemon.</summary>
    /// <exception cref="HolderException">The peer must not be asked for a CAR.</exception>
    public async ValueTask<DescribeStoreResponse?> CheckForCarAsync(
        ContentHolder holder, ByteString root, bool acceptsStatus, CancellationToken cancellationToken) =>
        await AskHolderAsync(holder, root, acceptsStatus, wantsCar: true, cancellationToken) switch
        {
            { ExportSafety: ExportSafety.Unsafe } => throw new HolderException(
                holder, HolderFault.NoCar, "has a Kubo before 0.43, which a CAR of this content would crash; request ?format=raw"),
            { ExportSafety: ExportSafety.Unknown } => throw new HolderException(
                holder, HolderFault.NoCarYet, "is still checking that a CAR of this content cannot crash its Kubo"),
            var store => store,
        };

    private async ValueTask<DescribeStoreResponse?> AskHolderAsync(
        ContentHolder holder, ByteString root, bool acceptsStatus, bool wantsCar, CancellationToken cancellationToken)
    {
        if (_wholeCopies.TryGet((holder.Peer, root), out var known) && (acceptsStatus || known.Response.State == HolderState.Whole)
            && (known.CoversCar || !wantsCar))
        {
            return known.Response.Store;
        }

        var started = _timeProvider.GetTimestamp();
        CheckHolderResponse response;
        try
        {
            var request = new CheckHolderRequest { Peer = holder.Peer, Cid = root, AcceptStatus = acceptsStatus, DescribeStore = true };
            request.WantsCar = wantsCar;
            response = await _serving.CheckHolderAsync(request, null, CallDeadline.After(CheckTimeout), cancellationToken);
        }
        catch (RpcException error)
        {
            throw HolderException.CreateUnavailable(holder, error.Status.Detail);
        }

        if (response.State is HolderState.Whole or HolderState.ReportsPinned)
        {
            var coversCar = wantsCar && response.Store is not { ExportSafety: ExportSafety.Unknown };
            _wholeCopies.Set((holder.Peer, root), (response, coversCar), started);
            return response.Store;
        }

        // The error of a dial lists private addresses, which are not for readers.
        ContentLog.HolderNotUsed(_logger, holder.Peer.ToPeerId(), root.ToCid(), response.State, response.Error);
        throw response.State switch
        {
            HolderState.Incomplete => new HolderException(holder, HolderFault.Incomplete, "has no whole copy yet"),
            HolderState.Damaged => new HolderException(holder, HolderFault.Damaged, "has a damaged copy"),
            HolderState.Unsupported => new HolderException(
                holder, HolderFault.Unsupported, "runs an older version, whose gateway must be named in api.content.peer_gateways"),
            _ => new HolderException(holder, HolderFault.Unavailable, "is unavailable"),
        };
    }

    /// <exception cref="RpcException">The consensus service, or a peer that may have the block, is unavailable.</exception>
    public Task<SearchBlockResponse> SearchBlockAsync(SearchBlockRequest request, CancellationToken cancellationToken) =>
        Blocks.Liveness.CallAsync(options => Files.SearchBlockAsync(request, options), _timeProvider, cancellationToken);

    /// <summary>Carries out what a rule decides about a response that has ended too early, and returns the decision.</summary>
    public ResumeDecision HandleBreak(ResumeRule rule, ContentHolder holder, ByteString root, BrokenRead read, string reason)
    {
        var decision = rule.Judge(read);
        if (decision.Demotes)
        {
            ContentLog.BrokeOff(_logger, root.ToCid(), holder.Peer.ToPeerId(), read.Bytes, reason);
            Order.MarkFailed(holder);
            if (decision.Resumes)
                ContentMetrics.Failovers.Add(1);
        }

        if (decision.Scrubs)
            RequestScrub(holder, root);
        return decision;
    }

    /// <summary>Has a peer scrub a copy from which a read has failed, at most once an hour. It does not wait for that.</summary>
    public void RequestScrub(ContentHolder holder, ByteString root)
    {
        if (_scrubbed.TryGet((holder.Peer, root), out _))
            return;
        _scrubbed.Set((holder.Peer, root), true, _timeProvider.GetTimestamp());
        _ = ScrubAsync(holder, root);
    }

    private static CallOptions Limit(CancellationToken cancellationToken) => new(null, CallDeadline.After(CallTimeout), cancellationToken);

    /// <summary>Reads the denials after the previous read has ended, so that an older list never replaces a newer one.</summary>
    private async Task ReadDenialsAsync(Task previous, ulong revision)
    {
        // The readers that wait for the previous read get its error.
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        if (_denials.Revision != revision)
            _denials = new(await _serving.ListDeniedAsync(new(), Limit(CancellationToken.None)));
    }

    private async Task ScrubAsync(ContentHolder holder, ByteString root)
    {
        try
        {
            var request = new ScrubPeersRequest { Peer = holder.Peer, Scrub = new() { Cid = root, Start = true } };
            await _scrubs.ScrubPeersAsync(request, Limit(CancellationToken.None));
        }
        catch (RpcException error)
        {
            ContentLog.ScrubNotStarted(_logger, holder.Peer.ToPeerId(), root.ToCid(), error.Status.Detail);
        }
    }
}
