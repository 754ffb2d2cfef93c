using Cluster.Contracts.Api.V1;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Reach;

/// <summary>Decides from the addresses of an IPFS daemon whether IPFS nodes and browsers can dial it. Does no I/O.</summary>
internal static class AddressRule
{
    private const string PortCure =
        "Open Kubo's swarm port (4001 by default) for TCP and UDP in the firewall, and forward it on the router.";

    /// <summary>The domain under which AutoTLS names the public addresses of a node.</summary>
    private const string AutoTlsDomain = ".libp2p.direct";

    public static (PublicFinding Reachability, PublicFinding Browsers) Check(V1.Exposure exposure)
    {
        var announced = ParsePublic(exposure.Addresses);
        var direct = Array.FindAll(announced, static address => !IsRelayed(address));

        // An address that Kubo was told not to announce is of no use, even if it is open.
        var confirmed = ParsePublic(exposure.AutoNat?.Reachable ?? []).Where(static address => !IsRelayed(address)).ToArray();
        var open = Array.FindAll(direct, address => confirmed.Any(other => SharesPort(address, other)));
        var reachability = (open.Length == 0 ? CheckConfigured(exposure, direct) : null)
            ?? CheckReachability(exposure.AutoNat, direct, open, hasRelays: announced.Length > direct.Length);
        return (reachability, CheckBrowsers(reachability.State, direct, open));
    }

    /// <summary>
    /// AutoNAT reports on the addresses that Kubo has found by itself. Its verdict on the node therefore neither confirms nor refutes an
    /// address that the operator has added, such as a forwarded port. Returns null if no such address matters.
    /// </summary>
    private static PublicFinding? CheckConfigured(V1.Exposure exposure, Multiaddr[] direct)
    {
        var (configured, closed) = (ParsePublic(exposure.ConfiguredAddresses), ParsePublic(exposure.AutoNat?.Unreachable ?? []));
        var added = Array.FindAll(direct, address => configured.Any(other => SharesPort(address, other)));
        if (added.Length == 0 || (exposure.AutoNat is { IsPublic: true } && added.Length < direct.Length))
            return null;
        if (added.FirstOrDefault(address => !closed.Any(other => SharesPort(address, other))) is { } untested)
        {
            return PublicCheck.Reachability.Unknown(
                $"Kubo announces {Shorten(untested)} because its settings say so, and reports no test of that address.",
                "Test it from a machine outside your network with \"ipfs swarm connect\".");
        }

        return added.Length < direct.Length
            ? null
            : PublicCheck.Reachability.Failed($"Other nodes cannot connect to Kubo at {Shorten(added[0])}.", PortCure);
    }

    private static PublicFinding CheckReachability(V1.Exposure.Types.AutoNat? autoNat, Multiaddr[] direct, Multiaddr[] open, bool hasRelays)
    {
        var check = PublicCheck.Reachability;
        var relays = hasRelays ? " It uses relays, through which content flows only if hole punching succeeds." : string.Empty;
        if (open is [var address, ..])
            return check.Good($"Other nodes have reached Kubo at {Shorten(address)}.");
        if (autoNat is { IsPrivate: true })
            return check.Failed("Other nodes cannot connect to Kubo." + relays, PortCure);
        if (direct.Length == 0)
        {
            return check.Failed(
                "Kubo has no public address that others could dial." + relays,
                PortCure + " If the outer port differs, put that address into Addresses.AppendAnnounce.");
        }

        return autoNat switch
        {
            null => check.Unknown("Kubo does not report whether others can connect to it.", "Upgrade Kubo to 0.40 or later."),
            { IsPublic: true } => check.Good("Other nodes have reached Kubo."),
            _ => check.Unknown("Other nodes have not tested Kubo's addresses yet.", "Check again after Kubo's first minutes in the DHT."),
        };
    }

    private static PublicFinding CheckBrowsers(PublicCheckState reachability, Multiaddr[] direct, Multiaddr[] open)
    {
        var check = PublicCheck.Browsers;
        if (open.FirstOrDefault(SuitsBrowsers) is { } address)
            return check.Good($"Browsers can dial {Shorten(address)}.");
        if (reachability == PublicCheckState.Failed)
            return check.Failed("Browsers cannot connect either.", "Make Kubo reachable, or serve browsers through the content gateway.");
        return direct.FirstOrDefault(SuitsBrowsers) is { } untested
            ? check.Unknown($"No node has confirmed that browsers can dial {Shorten(untested)}.", PortCure)
            : check.Failed(
                "Kubo has no public address that a browser can dial.",
                "Open its swarm port for UDP too, with a webrtc-direct address in Addresses.Swarm, or set AutoTLS.Enabled to true.");
    }

    /// <summary>Returns the public addresses. A newer IPFS daemon may have transports that are unknown here.</summary>
    private static Multiaddr[] ParsePublic(IEnumerable<string> texts) =>
    [
        .. texts.Select(static text => Multiaddr.TryParse(text, out var address, out _) ? address : null)
            .OfType<Multiaddr>().Where(static address => address.Components.Count > 1 && address.IsPublic),
    ];

    private static bool Has(Multiaddr address, string protocol) => address.Components.Any(part => part.Protocol.Name == protocol);

    private static bool IsRelayed(Multiaddr address) => Has(address, "p2p-circuit");

    /// <summary>A page that was loaded over HTTPS may not open a WebSocket without TLS.</summary>
    private static bool SuitsBrowsers(Multiaddr address) =>
        Has(address, "webrtc-direct") || Has(address, "webtransport") || Has(address, "wss") || (Has(address, "tls") && Has(address, "ws"));

    /// <summary>AutoNAT dials one transport of each port, and the result holds for the others on that port.</summary>
    private static bool SharesPort(Multiaddr address, Multiaddr confirmed)
    {
        var host = address.Components[0];
        var isAutoTlsName = host.Value.EndsWith(AutoTlsDomain, StringComparison.Ordinal)
            && host.Value.Split('.')[0] == confirmed.Components[0].Value.Replace('.', '-').Replace(':', '-');
        return address.Components[1] == confirmed.Components[1] && (host == confirmed.Components[0] || isAutoTlsName);
    }

    private static string Shorten(Multiaddr address) => PublicCheck.Cut(address.WithoutPeer().ToString().Split("/certhash/")[0]);
}
