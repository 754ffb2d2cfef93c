using System.Net;
using Cluster.Gateway.Transport;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Hosting.Lifetime;
using Cluster.Hosting.Tls;
using Cluster.Model.Configuration;
using Libp2p;

namespace Cluster.Gateway.Http;

/// <summary>Creates the options of an HTTP API from its section of <c>service.json</c>.</summary>
public static class ApiServerOptionsFactory
{
    /// <summary>Creates the options of the REST API or the Pinning Service API. Resolves names.</summary>
    /// <exception cref="IOException">A name does not resolve.</exception>
    public static async Task<ApiServerOptions> FromAsync(HttpApiSection section, ServiceContext context, ApiErrors errors, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(section);
        if (ClusterPort.FindConflict(section, context.Configuration.Cluster) is { } conflict)
            GatewayLog.PortLeftToCluster(context.Logger(section.Component), conflict.Description, conflict.Cure);
        var libp2p = ClusterPort.GetFreeAddresses(section, context.Configuration.Cluster);
        return new ApiServerOptions
        {
            Name = section.Component,
            Endpoints = await EndpointsOfAsync(section.HttpListenAddresses, cancellation),
            Libp2p = libp2p.Count == 0 ? null : new Libp2pListenerOptions(PrivateKey.FromProtobuf(section.PrivateKey.Span), libp2p),
            Tls = ToPaths(section.Tls),
            ReadTimeout = section.ReadTimeout.ToTimeSpan(),
            ReadHeaderTimeout = section.ReadHeaderTimeout.ToTimeSpan(),
            WriteTimeout = section.WriteTimeout.ToTimeSpan(),
            IdleTimeout = section.IdleTimeout.ToTimeSpan(),
            MaxHeaderBytes = section.MaxHeaderBytes,
            ExtraHeaders = [.. (section.Headers ?? new Dictionary<string, IReadOnlyList<string>>())
                .SelectMany(header => header.Value.Select(value => KeyValuePair.Create(header.Key, value)))],
            Errors = errors,
            Credentials = section.BasicAuthCredentials,
            Cors = new CorsOptions(
                section.CorsAllowedOrigins ?? [],
                section.CorsAllowedMethods ?? [],
                section.CorsAllowedHeaders ?? [],
                section.CorsExposedHeaders ?? [],
                section.CorsAllowCredentials,
                section.CorsMaxAge.ToTimeSpan()),
        };
    }

    /// <summary>Creates the options of the IPFS proxy. The IPFS daemon decides about cross-origin requests.</summary>
    /// <exception cref="IOException">A name does not resolve.</exception>
    public static async Task<ApiServerOptions> FromAsync(IpfsProxySection section, ApiErrors errors, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(section);
        return new ApiServerOptions
        {
            Name = "ipfsproxy",
            // All arguments of a command are in its URL.
            MaxRequestLineBytes = 128 * 1024,
            Endpoints = await EndpointsOfAsync(section.ListenAddresses, cancellation),
            Tls = ToPaths(section.Tls),
            ReadTimeout = section.ReadTimeout.ToTimeSpan(),
            ReadHeaderTimeout = section.ReadHeaderTimeout.ToTimeSpan(),
            WriteTimeout = section.WriteTimeout.ToTimeSpan(),
            IdleTimeout = section.IdleTimeout.ToTimeSpan(),
            MaxHeaderBytes = section.MaxHeaderBytes,
            Errors = errors,
            Credentials = section.BasicAuthCredentials,
            Cors = null,
        };
    }

    /// <summary>Creates the options of the content gateway, which has no credentials and answers pages of every origin.</summary>
    /// <exception cref="IOException">A name does not resolve.</exception>
    public static async Task<ApiServerOptions> FromAsync(ContentApiSection section, ApiErrors errors, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(section);
        return new ApiServerOptions
        {
            Name = "content",
            // There are more connections than downloads, so that a new reader can arrive and displace a stalled one.
            MaxDescriptors = 3 * ProcessLimits.MaxDownloads,
            Endpoints = await EndpointsOfAsync(section.ListenAddresses, cancellation),
            Tls = ToPaths(section.Tls),
            // Kubo retrieves blocks only from servers that speak HTTP/2.
            HasModernTls = section.Tls is not null,
            ReadHeaderTimeout = section.ReadHeaderTimeout.ToTimeSpan(),
            WriteTimeout = section.WriteTimeout.ToTimeSpan(),
            IdleTimeout = section.IdleTimeout.ToTimeSpan(),
            MaxHeaderBytes = section.MaxHeaderBytes,
            Errors = errors,
            Cors = null,
        };
    }

    private static async Task<IReadOnlyList<EndPoint>> EndpointsOfAsync(IEnumerable<Multiaddr> addresses, CancellationToken cancellation)
    {
        var endpoints = new List<EndPoint>();
        foreach (Multiaddr address in addresses) endpoints.AddRange(await ListenAddressResolver.ResolveAsync(address, cancellation));
        return endpoints;
    }

    private static TlsPaths? ToPaths((string Certificate, string Key)? files) =>
        files is var (certificate, key) ? new(certificate, key) { ContactsIssuer = true } : null;
}
