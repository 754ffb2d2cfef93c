using System.Net;

namespace Libp2p.PortMapping;

/// <summary>A port of the router that leads to one of this machine.</summary>
/// <param name="External">The public end.</param>
/// <param name="Lifetime">Time after which the router forgets it.</param>
internal sealed record PortMap(IPEndPoint External, TimeSpan Lifetime);

/// <summary>A protocol that routers support for port mappings.</summary>
internal interface IPortMappingClient
{
    /// <summary>Name of the protocol.</summary>
    string Name { get; }

    /// <summary>Maps a TCP port, or renews the mapping; null if the router does not do it.</summary>
    Task<PortMap?> MapAsync(int port, TimeSpan lifetime, CancellationToken cancellationToken);

    /// <summary>Removes a mapping.</summary>
    Task UnmapAsync(int port, CancellationToken cancellationToken);
}
