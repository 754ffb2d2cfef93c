using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting;
using Cluster.Model.Configuration;
using Grpc.Core;
using KuboRpc;

namespace Cluster.Connector.Services;

/// <summary>The contract <c>ExposureService</c>.</summary>
public sealed class ExposureApiService(KuboClient kubo, ServiceContext service, IHostApplicationLifetime application)
    : ExposureService.ExposureServiceBase
{
    private const int MaxAddresses = 128;
    private const int MaxProviders = 50;

    private static readonly TimeSpan SearchTimeout = TimeSpan.FromSeconds(10);

    /// <inheritdoc/>
    public override Task<ReadExposureResponse> ReadExposure(ReadExposureRequest request, ServerCallContext context) =>
        GrpcErrors.MapAsync(context, application, async ended => request.SearchCid.IsEmpty
            ? new ReadExposureResponse { Exposure = await DescribeAsync(request, ended) }
            : new ReadExposureResponse { Search = await SearchAsync(request, ended) });

    private async Task<ProviderSearch> SearchAsync(ReadExposureRequest request, CancellationToken cancellationToken)
    {
        if (!request.ForceSearch && !KuboTraits.SearchesSafely(await kubo.GetAgentAsync(cancellationToken)))
            throw new RpcException(new(StatusCode.FailedPrecondition, "a search can crash a Kubo before 0.43"));
        var providers = await kubo.FindProvidersAsync(request.SearchCid.ToCid(), MaxProviders, SearchTimeout, cancellationToken);
        return new() { Providers = { providers.Keys }, IsTruncated = providers.Count == MaxProviders };
    }

    private async Task<Exposure> DescribeAsync(ReadExposureRequest request, CancellationToken cancellationToken)
    {
        var id = await kubo.IdAsync(cancellationToken);
        var settings = await kubo.ReadNetworkSettingsAsync(cancellationToken);
        var exposure = new Exposure { IpfsId = id.Id.ToString(), Network = GetNetwork(settings) };
        if (request.NetworkOnly)
            exposure.IsLoopbackOnly = id.Addresses.All(static text => Libp2p.Multiaddr.Parse(text).IsLoopback);
        if (request.NetworkOnly || exposure.Network != ExposedNetwork.Public)
            return exposure;

        var agent = kubo.GetAgentAsync(cancellationToken);
        var dhtPeers = kubo.CountDhtPeersAsync(cancellationToken);
        var reachability = kubo.ReadReachabilityAsync(cancellationToken);
        var announcements = kubo.ReadAnnouncementsAsync(cancellationToken);
        await Task.WhenAll(agent, dhtPeers, reachability, announcements);
        exposure.SearchesSafely = KuboTraits.SearchesSafely(await agent);
        exposure.SilencingSetting = settings?.SilencingSetting ?? string.Empty;
        exposure.ConfiguredAddresses.Add(settings?.ConfiguredAddresses.Take(MaxAddresses) ?? []);

        // A machine with many containers has more private addresses than fit.
        exposure.Addresses.Add(id.Addresses.OrderByDescending(static text => Libp2p.Multiaddr.Parse(text).IsPublic).Take(MaxAddresses));
        if (await dhtPeers is { } count)
            exposure.DhtPeers = count;
        if (await reachability is { } found)
        {
            exposure.AutoNat = new() { IsPublic = found.IsPublic == true, IsPrivate = found.IsPublic == false };
            exposure.AutoNat.Reachable.Add(found.Reachable.Take(MaxAddresses));
            exposure.AutoNat.Unreachable.Add(found.Unreachable.Take(MaxAddresses));
        }

        if (await announcements is { } state)
        {
            exposure.Announcements = new()
            {
                IsOnline = state.IsOnline,
                WaitingCids = state.WaitingCids,
                CidsPerMinute = state.CidsPerMinute,
                OverdueRegions = state.OverdueRegions,
                Regions = state.Regions,
            };
        }

        return exposure;
    }

    private ExposedNetwork GetNetwork(KuboNetworkSettings? settings) => service.Options.Variable(ServiceOptions.IpfsNetworkVariable) switch
    {
        IpfsNetworks.Public => ExposedNetwork.Public,
        IpfsNetworks.Private => ExposedNetwork.Private,
        IpfsNetworks.Local => ExposedNetwork.Local,
        _ when settings is null => ExposedNetwork.Unspecified,
        _ => settings.HasPublicBootstrap ? ExposedNetwork.Public : ExposedNetwork.PresumedPrivate,
    };
}
