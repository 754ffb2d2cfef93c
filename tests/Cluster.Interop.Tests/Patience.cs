using Libp2p;

namespace Cluster.Interop.Tests;

/// <summary>
/// Our side of <c>js/patience.mjs</c>. On a busy machine, a JavaScript peer reads nothing for many seconds while it works through the
/// data that it has, and a host with the default timeouts would close the connection.
/// </summary>
internal static class Patience
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    /// <summary>Returns the options of a new host on the loopback interface that waits as long as the JavaScript peers do.</summary>
    /// <remarks>Dials and handshakes keep their timeouts, because with a wrong secret nothing else may end them.</remarks>
    public static HostOptions NewHostOptions() => new()
    {
        Key = PrivateKey.GenerateEd25519(),
        Listen = [Multiaddr.Parse("/ip4/127.0.0.1/tcp/0")],
        NegotiationTimeout = Limit,
        Yamux = new() { ResponseTimeout = Limit, CloseTimeout = Limit },
    };
}
