using System.Net;

namespace Libp2p;

/// <summary>Resolves DNS names.</summary>
public interface IDnsResolver
{
    /// <summary>Addresses of a host (A and AAAA). Empty if the name does not exist.</summary>
    /// <exception cref="IOException">The lookup failed, so it is unknown whether there are any.</exception>
    Task<IReadOnlyList<IPAddress>> ResolveAddressesAsync(string name, CancellationToken cancellationToken);

    /// <summary>Text records of a name. Empty if there are none.</summary>
    /// <exception cref="IOException">The lookup failed, so it is unknown whether there are any.</exception>
    Task<IReadOnlyList<string>> ResolveTextAsync(string name, CancellationToken cancellationToken);
}
