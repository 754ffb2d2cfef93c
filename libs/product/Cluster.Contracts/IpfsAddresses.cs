using System.Net;
using Cluster.Contracts.V1;
using Libp2p;

namespace Cluster.Contracts;

/// <summary>
/// Chooses the addresses at which the IPFS daemon of another peer is dialled. A machine in a cloud knows only its private address, and in a
/// private IPFS network no other node tells it the public one. The cluster's own connection to that machine does.
/// </summary>
public static class IpfsAddresses
{
    private const int DefaultPort = 4001;
    private const int MaxGuesses = 2;

    /// <summary>Returns the TCP ports of an IPFS daemon at the IP address of its peer, unless it announces them there itself.</summary>
    /// <param name="id">The ID of the IPFS daemon.</param>
    /// <param name="announced">The addresses that it announces.</param>
    /// <param name="peerAddress">The address at which the cluster's connection reaches its peer; null if there is no direct one.</param>
    public static IReadOnlyList<string> Guess(string id, IEnumerable<string> announced, Multiaddr? peerAddress)
    {
        if (peerAddress is not { IsLoopback: false, IsIp6LinkLocal: false, Ip: { } ip } || !PeerId.TryParse(id, out var node, out _))
            return [];
        var addresses = announced.Select(Parse).OfType<Multiaddr>().ToList();

        // Without any address, the IPFS daemon hides them. With loopback alone, it cannot be reached.
        var endPoints = addresses.Where(static address => !address.IsLoopback).Select(FindPlainTcp).OfType<IPEndPoint>().ToList();
        var ports = addresses.Count == 0 ? [DefaultPort] : endPoints.Select(static endPoint => endPoint.Port).Distinct();
        return
        [
            .. ports.Select(port => new IPEndPoint(ip, port)).Except(endPoints).Take(MaxGuesses)
                .Select(endPoint => Multiaddr.FromEndPoint(endPoint).WithPeer(node).ToString()),
        ];
    }

    /// <summary>
    /// Returns the addresses in the order in which to dial them. A guess comes first unless it is private, because a dial to the private
    /// address of another network ends only with a timeout.
    /// </summary>
    public static IEnumerable<string> GetDialAddresses(this IpfsId daemon)
    {
        var guesses = daemon.GuessedAddresses.ToLookup(static text => Parse(text) is { IsPrivate: true });
        return guesses[false].Concat(daemon.Addresses).Concat(guesses[true]);
    }

    private static Multiaddr? Parse(string text) => Multiaddr.TryParse(text, out var address, out _) ? address : null;

    private static IPEndPoint? FindPlainTcp(Multiaddr address) =>
        address.WithoutPeer() is { Components.Count: 2 } bare && bare.TryGetTcpEndPoint(out var endPoint) ? endPoint : null;
}
