using System.Diagnostics;

namespace Cluster.Testing.LocalIpfs;

/// <summary>A program that serves as IPFS daemon. It stops at the end of its standard input, so that no IPFS daemon outlives the tests.</summary>
internal interface IIpfsProgram
{
    /// <summary>Prepares the repository and returns the command that serves it.</summary>
    /// <param name="apiPort">Port of the RPC API; 0 = a free one.</param>
    Task<ProcessStartInfo> PrepareAsync(int apiPort, CancellationToken cancellationToken);

    /// <summary>Reads the output of the command until the RPC API responds; none if it ended before.</summary>
    Task<IpfsDaemonAddresses?> ReadAddressesAsync(TextReader output, CancellationToken cancellationToken);
}

/// <summary>Identity and addresses of a started IPFS daemon.</summary>
/// <param name="Id">The peer id.</param>
/// <param name="ApiMultiaddress">The RPC API.</param>
/// <param name="Swarm">The swarm addresses, with <c>/p2p/</c>.</param>
internal sealed record IpfsDaemonAddresses(string Id, string ApiMultiaddress, IReadOnlyList<string> Swarm);
