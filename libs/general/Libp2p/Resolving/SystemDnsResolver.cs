using System.Net;
using System.Net.Sockets;

namespace Libp2p.Resolving;

/// <summary>Resolves addresses by the operating system, and TXT records by queries to the system's name servers.</summary>
public sealed class SystemDnsResolver : IDnsResolver
{
    private readonly IReadOnlyList<IPEndPoint>? _servers;

    /// <summary>Creates a resolver that queries the system's name servers.</summary>
    public SystemDnsResolver()
    {
    }

    /// <summary>Creates a resolver that queries the given servers for TXT records.</summary>
    public SystemDnsResolver(IReadOnlyList<IPEndPoint> servers) => _servers = servers;

    /// <inheritdoc/>
    public async Task<IReadOnlyList<IPAddress>> ResolveAddressesAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            return await Dns.GetHostAddressesAsync(name, cancellationToken);
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.HostNotFound or SocketError.NoData)
        {
            return [];
        }
        catch (SocketException e)
        {
            throw new IOException($"the system could not resolve {name}: {e.Message}", e);
        }
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<string>> ResolveTextAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            await using var resolver = new DnsResolver(new DnsResolverOptions { Servers = [.. _servers ?? []] });
            var response = await resolver.ResolveTxtAsync(name, cancellationToken);

            // A record's strings belong together: longer texts are cut into pieces of 255 bytes.
            return response.ResponseCode is DnsResponseCode.NoError or DnsResponseCode.NxDomain
                ? [.. response.Records.Select(record => string.Concat(record.Values))]
                : throw new IOException($"no name server could resolve {name}: {response.ResponseCode}");
        }
        catch (ArgumentException e)
        {
            throw new IOException($"\"{name}\" is no DNS name", e);
        }
        catch (Exception e) when (e is SocketException or TimeoutException or InvalidDataException)
        {
            throw new IOException($"no name server could resolve {name}: {e.Message}", e);
        }
    }
}
