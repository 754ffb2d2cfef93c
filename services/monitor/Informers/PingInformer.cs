using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Libp2p;

namespace Cluster.Monitor.Informers;

/// <summary>Identity of the peer's IPFS daemon.</summary>
/// <param name="Id">Its peer id; empty if unknown.</param>
/// <param name="Addresses">Its swarm addresses.</param>
public sealed record IpfsIdentity(string Id, IReadOnlyList<string> Addresses);

/// <summary>
/// Reports that this peer is alive, with its name and its IPFS daemon. While the IPFS daemon is unavailable, its last known identity is used: the peer
/// has not failed because of it.
/// </summary>
/// <param name="peerName">The peer's name.</param>
/// <param name="interval">Interval of the pings; their TTL is twice as long.</param>
/// <param name="daemon">Returns the last known identity of the IPFS daemon.</param>
/// <param name="isDaemonUp">Returns whether the IPFS daemon responds.</param>
public sealed class PingInformer(string peerName, TimeSpan interval, Func<IpfsIdentity?> daemon, Func<bool> isDaemonUp) : IInformer
{
    /// <summary>Returns whether the repository of the IPFS daemon was full when it was last measured.</summary>
    public Func<bool> IsFull { get; init; } = static () => false;

    /// <summary>Returns whether it is full because the IPFS daemon cannot write.</summary>
    public Func<bool> CannotStore { get; init; } = static () => false;

    /// <summary>Returns whether the IPFS daemon collects garbage or is about to.</summary>
    public Func<bool> IsCollecting { get; init; } = static () => false;

    /// <inheritdoc/>
    public string Name => "ping";

    /// <inheritdoc/>
    public TimeSpan TimeToLive => interval * 2;

    /// <inheritdoc/>
    public Task<IReadOnlyList<InformerMetric>> FindAsync(CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<InformerMetric>>([new InformerMetric(Name, Value(), true)]);

    private string Value()
    {
        using var text = new MemoryStream();
        using (var json = new Utf8JsonWriter(text))
        {
            var identity = daemon();
            json.WriteStartObject();
            if (peerName.Length > 0)
                json.WriteString("peer_name", peerName);
            if (identity is { Id.Length: > 0 })
                json.WriteString("ipfs_id", identity.Id);
            var addresses = identity?.Addresses.Where(IsReachable).ToList() ?? [];
            if (addresses.Count > 0)
            {
                json.WriteStartArray("ipfs_addresses");
                foreach (var address in addresses)
                    json.WriteStringValue(address);
                json.WriteEndArray();
            }
            // A full and a stopped IPFS daemon both lack `freespace`, but only the full one still serves its copies.
            if (identity is not null && !isDaemonUp())
                json.WriteBoolean("ipfs_down", true);
            else if (IsFull())
                json.WriteBoolean("ipfs_full", true);
            if (CannotStore())
                json.WriteBoolean("ipfs_unwritable", true);
            if (IsCollecting())
                json.WriteBoolean("ipfs_collecting", true);
            json.WriteEndObject();
        }
        return System.Text.Encoding.UTF8.GetString(text.GetBuffer(), 0, (int)text.Length);
    }

    /// <summary>
    /// Whether other machines may reach the address: by a DNS name, or by an IP that Go's <c>IsGlobalUnicast</c> accepts. That includes those of private
    /// networks, since the peers of a cluster often share one.
    /// </summary>
    private static bool IsReachable(string text)
    {
        if (!Multiaddr.TryParse(text, out var address, out _))
            return false;
        if (address.Ip is not { } ip)
            return text.StartsWith("/dns", StringComparison.Ordinal);
        if (ip.IsIPv4MappedToIPv6)
            ip = ip.MapToIPv4();
        if (IPAddress.IsLoopback(ip) || address.IsUnspecified || ip.Equals(IPAddress.Broadcast))
            return false;
        if (ip.AddressFamily == AddressFamily.InterNetworkV6)
            return !ip.IsIPv6LinkLocal && !ip.IsIPv6Multicast;
        // Neither link-local (169.254.0.0/16) nor multicast (224.0.0.0/4).
        var bytes = ip.GetAddressBytes();
        return (bytes[0], bytes[1]) is not (169, 254) and not (>= 224 and < 240, _);
    }
}
