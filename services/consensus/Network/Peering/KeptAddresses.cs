using Libp2p;

namespace Cluster.Consensus.Peering;

/// <summary>The last addresses of a peer. They do not expire, because after a long outage nothing else leads back to it.</summary>
/// <param name="Given">The addresses from the file or from a join, until a dial has shown which one works. Names always stay.</param>
/// <param name="Announced">The addresses of its last connection.</param>
/// <param name="SeenAt">The timestamp of the start or the end of that connection; 0 if this process has had none.</param>
internal sealed record KeptAddresses(IReadOnlyList<Multiaddr> Given, IReadOnlyList<Multiaddr> Announced, long SeenAt)
{
    /// <summary>A peer that always dials in from another address would otherwise add a line to the file with each restart.</summary>
    private const int MaxGiven = 8;

    public static KeptAddresses None { get; } = new([], [], 0);

    public IEnumerable<Multiaddr> All => Given.Union(Announced);

    public KeptAddresses WithGiven(Multiaddr address) => this with { Given = [.. Given.Union([address])] };

    /// <summary>Returns the addresses after the peer has announced its present ones.</summary>
    /// <param name="announced">Its addresses as the host knows them now.</param>
    /// <param name="remote">The remote address of the connection; null if that is relayed or punched through a router.</param>
    /// <param name="isInbound">Whether the peer has dialled, so that the remote port is not one on which it listens.</param>
    /// <param name="now">The present timestamp.</param>
    public KeptAddresses WithConnection(IReadOnlyList<Multiaddr> announced, Multiaddr? remote, bool isInbound, long now)
    {
        if (remote is not null && !isInbound)
            return new([.. Given.Where(PeerstoreFile.HasName).Union([remote])], announced, now);
        var given = Given.OrderByDescending(PeerstoreFile.HasName).ThenByDescending(static address => address.IsPublic).Take(MaxGiven);
        return new([.. given], [.. announced, .. GuessOuter(announced, remote)], now);
    }

    /// <summary>A machine in a cloud may announce only its private address. Its port is probably open at the one it dials from.</summary>
    private static IEnumerable<Multiaddr> GuessOuter(IReadOnlyList<Multiaddr> announced, Multiaddr? remote)
    {
        if (remote is not { IsPrivate: false, IsLoopback: false, Ip: { } ip } || announced.Any(address => ip.Equals(address.Ip)))
            return [];
        return announced
            .Select(static address => address is { Components.Count: 2 } && address.TryGetTcpEndPoint(out var at) ? at.Port : 0)
            .Where(static port => port > 0).Take(1).Select(port => Multiaddr.FromEndPoint(new(ip, port)));
    }
}
