using Cluster.Consensus.Status;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.PublicApi;
using Cluster.Model.Configuration;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using KuboRpc;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Figures;

/// <summary>The handlers of <see cref="OverviewService"/>.</summary>
internal sealed class OverviewApiService(
    SharedOverview shared, PeerDirectory directory, ClusterFigures figures, GlobalStatusListing statuses, ClusterOptions settings,
    V1.Connector.ConnectorClient connector, V1.SeriesService.SeriesServiceClient series, ApiSteps steps, TimeProvider timeProvider)
    : OverviewService.OverviewServiceBase
{
    private const int DefaultMaxCids = 100;

    // A larger size could overflow when it is added to a user's usage.
    private const long MaxUploadBytes = 1L << 60;

    public override async Task<Overview> GetOverview(GetOverviewRequest request, ServerCallContext context)
    {
        var caller = context.GetCaller();
        var overview = caller.SeesCluster() && !request.Brief
            ? (await shared.GetAsync(context.CancellationToken)).Clone()
            : new Overview { CreateTime = timeProvider.GetUtcNow().ToTimestamp() };
        overview.Caller = new() { User = caller?.User ?? string.Empty, Role = caller.GetRole().ToString().ToLowerInvariant() };
        overview.Release = Hosting.Release.Description;
        overview.Follower = settings.FollowerMode;
        (overview.MinCopies, overview.MaxCopies) = settings.DefaultReplication;
        overview.UsableBytes = UsableSpace.Estimate(overview.Peers, overview.MinCopies, overview.MaxCopies);
        overview.AutomaticRepair = !settings.DisableRepinning;
        return overview;
    }

    public override async Task<ListFailuresResponse> ListFailures(ListFailuresRequest request, ServerCallContext context)
    {
        if (request.MaxCids is < 0 or > FailureGrouper.MaxCopies)
            throw ApiStatus.InvalidArgument("max_cids", "expected 0 to 10000");
        var failures = new FailureGrouper(request.MaxCids == 0 ? DefaultMaxCids : request.MaxCids);
        using var listing = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken);
        try
        {
            await statuses.StatusAllAsync(FailureGrouper.StatusMask, local: false, async page =>
            {
                if (!V1.GlobalPinInfoBatch.Parser.ParseFrom(page.Span).Items.All(failures.TryAdd))
                    await listing.CancelAsync();
                listing.Token.ThrowIfCancellationRequested();
            }, listing.Token);
        }
        catch (OperationCanceledException) when (listing.IsCancellationRequested && !context.CancellationToken.IsCancellationRequested)
        {
            // There are more failures than a response holds, and the response says so.
        }

        return failures.Build();
    }

    public override async Task<PlanPinResponse> PlanPin(PlanPinRequest request, ServerCallContext context)
    {
        var options = ApiPinMapper.ToMessage(
            new PinOptions { MinCopies = request.MinCopies, MaxCopies = request.MaxCopies, PreferredPeers = { request.PreferredPeers } });
        if (request.Only.Length > 0)
            options.Metadata[Model.PlacementKeys.Only] = request.Only;
        if (request.OnePer.Length > 0)
            options.Metadata[Model.PlacementKeys.OnePer] = request.OnePer;
        if (request.UploadBytes is < 0 or > MaxUploadBytes)
            throw ApiStatus.InvalidArgument("upload_bytes", "expected the size of an upload");
        var (preview, onlyIfRepeated) = request.HasUploadBytes
            ? figures.PreviewUpload(context.GetScope(), options, request.UploadBytes)
            : (figures.PreviewAllocation(context.GetScope(), options), false);
        var plan = PinPreview.ToPlan(preview);
        plan.OnlyIfRepeated = onlyIfRepeated;
        var seesPeers = context.GetCaller().SeesCluster();
        if (!seesPeers)
            plan.Peers.Clear();
        if (!plan.Possible)
            plan.Obstacles.Add(PinPreview.ListObstacles(await figures.DescribePeersAsync(context.CancellationToken), seesPeers));
        return plan;
    }

    public override async Task<FindProvidersResponse> FindProviders(FindProvidersRequest request, ServerCallContext context)
    {
        var query = new V1.ProvidersRequest { Cid = ApiFields.ParseCid(request.Cid, "cid") };
        if (request.SafeOnly && !await SearchesSafelyAsync(context))
            return new() { Skipped = true };
        var searching = steps.ReadAsync(connector.FindProvidersAsync, query, context);
        var reading = directory.ReadAsync(context.CancellationToken);
        await Task.WhenAll(searching, reading);
        var peers = (await reading).Figures.Peers;
        var providers = (await searching).Providers.Select(node => new Provider
        {
            IpfsId = node.Id,
            Addresses = { node.Addresses },
            Peer = peers.FirstOrDefault(peer => peer.IpfsPeerId == node.Id)?.Peer.ToApi(),
        });
        return new() { Providers = { providers } };
    }

    public override async Task<IpfsNetwork> GetIpfsNetwork(GetIpfsNetworkRequest request, ServerCallContext context)
    {
        if (settings.SupervisedNetwork is { Length: > 0 })
            return new() { IsPublic = settings.SupervisedNetwork == IpfsNetworks.Public };

        var key = new V1.ConfigKeyRequest { Path = "Bootstrap" };
        var nodes = (await steps.ReadAsync(connector.ConfigKeyAsync, key, context)).Json;
        return new() { IsPublic = KuboTraits.HasPublicBootstrap(nodes) };
    }

    public override async Task<GetSeriesResponse> GetSeries(GetSeriesRequest request, ServerCallContext context)
    {
        var query = new V1.ReadSeriesRequest
        {
            Names = { request.Names.SelectMany(names => names.Split(',')) },
            Hours = request.Hours,
            Peer = OperationFields.ParseOptionalPeer(request.Peer),
        };
        var read = await steps.ReadAsync(series.ReadSeriesAsync, query, context);
        return new()
        {
            StartTime = read.Start.ToApi(),
            Interval = new Duration { Seconds = read.IntervalSeconds },
            Series = { read.Lines.Select(line => new Series { Name = line.Name, Peer = line.Peer?.ToApi(), Values = { line.Values } }) },
        };
    }

    private async Task<bool> SearchesSafelyAsync(ServerCallContext context) =>
        KuboTraits.SearchesSafely((await steps.ReadAsync(connector.AgentAsync, new V1.Empty(), context)).Agent);
}
