using System.Collections.Concurrent;
using KuboRpc;
using Libp2p;

namespace Cluster.Connector.Services;

/// <summary>
/// Adds addresses to the peering of the IPFS daemon. Kubo replaces all addresses of a node with the new ones, so those of the operator
/// are sent along. They may be the only ones that work, such as the end of a tunnel. Thread-safe.
/// </summary>
internal sealed class PeeringMerger(KuboClient kubo)
{
    private const int MaxForeignAddresses = 32;
    private const int MaxNodes = 1000;

    /// <summary>The addresses that only the cluster has named last time. All others that Kubo lists are the operator's.</summary>
    private readonly ConcurrentDictionary<PeerId, string[]> _added = [];

    /// <param name="addresses">Multiaddresses that end with the ID of their node.</param>
    /// <param name="cancellationToken">Cancels the requests.</param>
    public async Task AddAsync(IEnumerable<string> addresses, CancellationToken cancellationToken)
    {
        foreach (var ofNode in addresses.GroupBy(static text => Multiaddr.TryParse(text, out var address, out _) ? address.PeerId : null))
        {
            if (ofNode.Key is not { } node)
                continue;

            // The list lacks the configured addresses if an earlier release has replaced them since Kubo started.
            var configured = Complete(await kubo.ListConfiguredPeeringAsync(node, cancellationToken), node);
            var listed = Complete(await kubo.ListPeeringAsync(node, cancellationToken), node);
            string[] foreign = [.. configured.Union(listed.Except(_added.GetValueOrDefault(node, [])).Take(MaxForeignAddresses))];
            await kubo.AddPeeringAsync(foreign.Union(ofNode), cancellationToken);
            if (_added.Count >= MaxNodes)
                _added.Clear();
            _added[node] = [.. ofNode.Except(foreign)];
        }
    }

    private static IEnumerable<string> Complete(string[] addresses, PeerId node) =>
        addresses.Select(address => address.EndsWith($"/p2p/{node}", StringComparison.Ordinal) ? address : $"{address}/p2p/{node}");
}
