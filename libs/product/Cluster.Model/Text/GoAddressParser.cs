using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Ipld;
using Libp2p;

namespace Cluster.Model;

/// <summary>
/// Parses peer IDs and multiaddresses with the error texts of v1.1.6, which users see in HTTP responses and for invalid configurations. The
/// libp2p library decides what is valid; only the texts are created here.
/// </summary>
public static class GoAddressParser
{
    /// <summary>Parses a peer ID. An example of an error is <c>failed to parse peer ID: invalid cid: cid too short</c>.</summary>
    public static bool TryParsePeerId(string text, out PeerId peer, out string error)
    {
        ArgumentNullException.ThrowIfNull(text);
        if (PeerId.TryParse(text, out peer, out _))
        {
            error = string.Empty;
            return true;
        }

        var reason = GetPeerIdError(text);
        error = HasCidForm(text) && Cid.TryParse(text, out _, out _) ? reason : "failed to parse peer ID: " + reason;
        return false;
    }

    /// <summary>Parses a multiaddress. An example of an error is <c>failed to parse multiaddr "x": must begin with /</c>.</summary>
    public static bool TryParseMultiaddr(string text, [NotNullWhen(true)] out Multiaddr? address, out string error)
    {
        ArgumentNullException.ThrowIfNull(text);
        if (Multiaddr.TryParse(text, out address, out var libraryError))
        {
            error = string.Empty;
            return true;
        }

        var trimmed = text.TrimEnd('/');
        error = $"failed to parse multiaddr {GoQuote.Quote(trimmed)}: {GetAddressError(trimmed, libraryError)}";
        return false;
    }

    /// <summary>Reads a multiaddress in binary form. An unknown protocol is reported as <c>no protocol with code N</c>.</summary>
    public static bool TryReadMultiaddr(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out Multiaddr? address, out string error)
    {
        if (Multiaddr.TryFromBytes(bytes, out address, out error, out var unknownProtocol))
            return true;
        if (unknownProtocol is { } code)
            error = $"no protocol with code {code}";
        return false;
    }

    /// <summary>Reads a peer ID in binary form, with the error texts of Go's multihash package.</summary>
    public static bool TryReadPeerId(ReadOnlySpan<byte> bytes, out PeerId peer, out string error)
    {
        if (PeerId.TryFromBytes(bytes, out peer, out error))
            return true;
        if (!Multihash.TryFromBytes(bytes, out _, out var reason))
            error = reason;
        return false;
    }

    private static bool HasCidForm(string text) => !text.StartsWith("Qm", StringComparison.Ordinal) && !text.StartsWith('1');

    private static string GetPeerIdError(string text)
    {
        if (HasCidForm(text))
        {
            return Cid.TryParse(text, out var cid, out var reason)
                ? $"can't convert CID of type \"{Multicodec.NameOf(cid.Codec)}\" to a peer ID"
                : reason;
        }

        var bytes = new byte[text.Length];
        if (!Base58.TryDecode(text, bytes, out var length))
            return "input isn't valid multihash";
        return Multihash.TryFromBytes(bytes.AsSpan(0, length), out _, out var error) ? "input isn't valid multihash" : error;
    }

    private static string GetAddressError(string text, string libraryError)
    {
        if (text.Length == 0)
            return "empty multiaddr";
        if (text[0] != '/')
            return "must begin with /";

        var parts = text.Split('/');
        for (var i = 1; i < parts.Length; i++)
        {
            var name = parts[i];
            // A known protocol that does not parse alone has a value.
            if (!Multiaddr.TryParse("/" + name, out _, out _))
            {
                if (!AddressProtocol.IsKnown(name))
                    return "unknown protocol " + name;
                if (++i >= parts.Length)
                    return "unexpected end of multiaddr";
                if (Multiaddr.TryParse($"/{name}/{parts[i]}", out _, out _))
                    continue;
                return $"invalid value {GoQuote.Quote(parts[i])} for protocol {name}: {GetValueError(name, parts[i], libraryError)}";
            }
        }

        return libraryError;
    }

    private static string GetValueError(string protocol, string value, string libraryError) => protocol switch
    {
        "ip4" => "failed to parse ip4 addr: " + value,
        "ip6" => "failed to parse ip6 addr: " + value,
        "tcp" or "udp" or "dccp" or "sctp" => "failed to parse port addr: " + GetNumberError(value, ushort.MaxValue),
        "ipcidr" => GetNumberError(value, byte.MaxValue),
        "memory" => GetNumberError(value, ulong.MaxValue),
        "p2p" or "ipfs" when Cid.TryParse(value, out var cid, out _) && cid.Version > 0 =>
            $"failed to parse p2p addr: {value} has the invalid codec {cid.Codec}",
        "p2p" or "ipfs" => $"failed to parse p2p addr: {value} {GetPeerIdError(value)}",
        _ => libraryError,
    };

    private static string GetNumberError(string value, ulong max)
    {
        var digits = value.Length > 0 && value.All(char.IsAsciiDigit);
        var reason = digits && (!ulong.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var number) || number > max)
            ? "value out of range"
            : "invalid syntax";
        return $"strconv.ParseUint: parsing {GoQuote.Quote(value)}: {reason}";
    }
}
