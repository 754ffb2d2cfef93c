using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.PublicApi.Operations;
using Cluster.Model.Configuration;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using KuboRpc;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Gateway.PublicApi.Monitoring;

/// <summary>The handlers of <see cref="OverviewService"/>.</summary>
internal sealed class OverviewApi(
    ServiceClients clients, PeerDirectory directory, ClusterConfiguration configuration, CancellationToken stopping)
    : OverviewService.OverviewServiceBase
{
    private const int DefaultMaxCids = 100;

    private readonly SharedResult<Overview> _overview =
        new(new OverviewBuilder(clients, directory, configuration.Cluster.FollowerMode, stopping).BuildAsync, 0, clients.Time);

    public Func<string?>? GetPinningServiceUrl { get; init; }

    /// <summary>One of <see cref="IpfsNetworks"/> if the peer runs its own IPFS daemon; otherwise null.</summary>
    public string? SupervisedNetwork { get; init; }

    public ApiService Service => new(OverviewService.Descriptor, binder => OverviewService.BindService(binder, this));

    private static V1.Role CallerRole => CurrentCaller.Value is { Role: not V1.Role.Unspecified and var role } ? role : V1.Role.Admin;

    private static bool SeesCluster => CallerRole is V1.Role.Admin or V1.Role.Read;

    public override async Task<Overview> GetOverview(GetOverviewRequest request, ServerCallContext context)
    {
        var overview = SeesCluster && !request.Brief
            ? (await _overview.GetAsync(context.CancellationToken)).Clone()
            : new Overview { CreateTime = clients.Time.GetUtcNow().ToTimestamp() };
        overview.Caller = new() { User = CurrentCaller.Value?.User ?? string.Empty, Role = CallerRole.ToString().ToLowerInvariant() };
        overview.Gateways.Add(configuration.GetLinkGateways(Environment.MachineName));
        overview.GatewayNeedsKey = configuration.ContentNeedsKey;
        overview.PinningServiceUrl = SeesCluster ? GetPinningServiceUrl?.Invoke() ?? string.Empty : string.Empty;
        overview.Release = Hosting.Release.Description;
        overview.Follower = configuration.Cluster.FollowerMode;
        (overview.MinCopies, overview.MaxCopies) = configuration.Cluster.Replication;
        overview.UsableBytes = UsableSpace.Estimate(overview.Peers, overview.MinCopies, overview.MaxCopies);
        overview.AutomaticRepair = !configuration.Cluster.DisableRepinning;
        return overview;
    }

    public override async Task<ListFailuresResponse> ListFailures(ListFailuresRequest request, ServerCallContext context)
    {
        if (request.MaxCids is < 0 or > FailureGrouper.MaxCopies)
            throw ApiStatus.InvalidArgument("max_cids", "expected 0 to 10000");
        var failures = new FailureGrouper(request.MaxCids == 0 ? DefaultMaxCids : request.MaxCids);
        var query = new V1.StatusAllRequest { StatusMask = FailureGrouper.StatusMask };
        await context.GetRequest().BeginListAsync();
        await foreach (var page in clients.ReadAsync(clients.Cluster.StatusAll, query, context.CancellationToken))
        {
            if (!page.Items.All(failures.TryAdd))
                break;
        }

        return failures.Build();
    }

    public override async Task<PlanPinResponse> PlanPin(PlanPinRequest request, ServerCallContext context)
    {
        var options = Pins.ApiPinMapper.ToMessage(
            new PinOptions { MinCopies = request.MinCopies, MaxCopies = request.MaxCopies, PreferredPeers = { request.PreferredPeers } });
        var plan = await PinPreview.PlanAsync(clients, options, context.CancellationToken);
        if (!SeesCluster)
            plan.Peers.Clear();
        return plan;
    }

    public override async Task<FindProvidersResponse> FindProviders(FindProvidersRequest request, ServerCallContext context)
    {
        var query = new V1.ProvidersRequest { Cid = ApiFields.ParseCid(request.Cid, "cid") };
        if (request.SafeOnly && !await SearchesSafelyAsync(context.CancellationToken))
            return new() { Skipped = true };
        var searching = clients.SendAsync(clients.Connector.FindProvidersAsync, query, context.CancellationToken);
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
        if (SupervisedNetwork is { Length: > 0 })
            return new() { IsPublic = SupervisedNetwork == IpfsNetworks.Public };

        var key = new V1.ConfigKeyRequest { Path = "Bootstrap" };
        var nodes = (await clients.SendAsync(clients.Connector.ConfigKeyAsync, key, context.CancellationToken)).Json;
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
        var read = await clients.SendAsync(clients.Series.ReadSeriesAsync, query, context.CancellationToken);
        return new()
        {
            StartTime = read.Start.ToApi(),
            Interval = new Duration { Seconds = read.IntervalSeconds },
            Series = { read.Lines.Select(line => new Series { Name = line.Name, Peer = line.Peer?.ToApi(), Values = { line.Values } }) },
        };
    }

    private async Task<bool> SearchesSafelyAsync(CancellationToken cancellationToken) =>
        KuboTraits.SearchesSafely((await clients.SendAsync(clients.Connector.AgentAsync, new V1.Empty(), cancellationToken)).Agent);
}
