using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using DnsClient;

namespace Libp2p.Resolving;

/// <summary>Resolves addresses by the operating system, and TXT records by queries to the system's name servers.</summary>
public sealed class SystemDnsResolver : IDnsResolver
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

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
        var question = CreateQuestion(name);
        var reasons = new List<string>();
        // One server at a time: given several, the library goes on after "no such name" too, and reports the last response only.
        foreach (var server in _servers ?? SystemServers())
        {
            var client = new LookupClient(new LookupClientOptions(server) { AutoResolveNameServers = false, UseCache = false, Retries = 1, Timeout = Timeout });
            try
            {
                var response = await client.QueryAsync(question, cancellationToken);
                // A record's strings belong together: longer texts are cut into pieces of 255 bytes.
                if (response.Header.ResponseCode is DnsHeaderResponseCode.NoError or DnsHeaderResponseCode.NotExistentDomain)
                    return [.. response.Answers.TxtRecords().Select(record => string.Concat(record.Text))];
                reasons.Add($"{server}: {response.ErrorMessage}");
            }
            catch (Exception e) when (e is DnsResponseException or DnsResponseParseException or DnsXidMismatchException or ArgumentException or InvalidOperationException)
            {
                // The library reports a cancellation as a timeout, and some malformed records by the last two types.
                cancellationToken.ThrowIfCancellationRequested();
                reasons.Add($"{server}: {e.Message}");
            }
        }
        throw new IOException($"no name server could resolve {name}: {(reasons.Count == 0 ? "none is configured" : string.Join("; ", reasons))}");
    }

    private static DnsQuestion CreateQuestion(string name)
    {
        try
        {
            return new DnsQuestion(name, QueryType.TXT);
        }
        catch (ArgumentException e)
        {
            throw new IOException($"\"{name}\" is no DNS name", e);
        }
    }

    private static List<IPEndPoint> SystemServers()
    {
        var found = new List<IPEndPoint>();
        foreach (var adapter in NetworkInterface.GetAllNetworkInterfaces())
        {
            foreach (var address in adapter.GetIPProperties().DnsAddresses)
            {
                var endPoint = new IPEndPoint(address, 53);
                if (!found.Contains(endPoint)) found.Add(endPoint);
            }
        }
        return found;
    }
}
