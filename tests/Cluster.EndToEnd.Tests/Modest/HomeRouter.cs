using Libp2p.Tests.Networks;

namespace Cluster.EndToEnd.Tests.Modest;

/// <summary>A router that takes the place of one machine on the switch <c>lan</c>, hides it, and forwards no port to it.</summary>
internal static class HomeRouter
{
    /// <summary>The name of the router in the network. Its port on the switch is named as that of a machine.</summary>
    public const string Name = "box";

    /// <summary>The outer address after <see cref="RestartAsync"/>.</summary>
    public const string NewAddress = "10.7.0.102";

    public static Task InsertAsync(Network network, string machine) => network.ChangeAsync($$"""
        outer=$(ip -n ${p}{{machine}} -4 -o addr show eth0 | awk '{ print $4 }')
        ip -n ${p}{{machine}} link del eth0
        switch home; machine {{Name}}
        cable {{Name}} $outer lan wan; ip -n ${p}lan link set {{Name}}-wan down name {{Name}}-eth0; ip -n ${p}lan link set {{Name}}-eth0 up
        cable {{Name}} 192.168.1.1/24 home lan; cable {{machine}} 192.168.1.2/24 home eth0
        gateway {{machine}} 192.168.1.1; router {{Name}}
        """);

    /// <summary>Drops all packets for five seconds, and comes back with another address and no memory of any connection.</summary>
    public static Task RestartAsync(Network network) => network.ChangeAsync($$"""
        ip -n ${p}{{Name}} addr flush dev wan
        sleep 5
        ip -n ${p}{{Name}} addr add {{NewAddress}}/24 dev wan
        """);
}
