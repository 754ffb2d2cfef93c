using System.Buffers;
using System.Net;

namespace Cluster.Gateway.Content;

/// <summary>The meanings of a <c>Host</c> header.</summary>
internal enum HostKind
{
    /// <summary>An IP address, or no valid name.</summary>
    Address,

    /// <summary>The gateway's <c>domain</c> itself.</summary>
    Domain,

    /// <summary><c>CID.ipfs.DOMAIN</c>.</summary>
    Ipfs,

    /// <summary><c>NAME.ipns.DOMAIN</c>.</summary>
    Ipns,

    /// <summary>Any other name, which may be that of a site.</summary>
    Name,
}

/// <summary>A parsed <c>Host</c> header. Its parts hold no character that needs escaping in a URL or in HTML.</summary>
/// <param name="Kind">The meaning.</param>
/// <param name="Name">The name in lower case, without the port and a final dot; empty for an address.</param>
/// <param name="Port">The port with its colon, or nothing.</param>
/// <param name="Label">The CID or the IPNS name as it was sent, or the SITE of <c>SITE.DOMAIN</c>; otherwise empty.</param>
internal readonly record struct ContentHost(HostKind Kind, string Name, string Port, string Label)
{
    private const int MaxLength = 253;

    private static readonly SearchValues<char> NameCharacters =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.");

    public static ContentHost Parse(string header, string domain)
    {
        var colon = header.LastIndexOf(':');
        var (given, port) = colon < 0 ? (header.TrimEnd('.'), "") : (header[..colon].TrimEnd('.'), header[colon..]);
        if (given.Length is 0 or > MaxLength || given.AsSpan().ContainsAnyExcept(NameCharacters) || IPAddress.IsValid(given)
            || (port.Length > 0 && (port.Length > 6 || port.AsSpan(1).ContainsAnyExceptInRange('0', '9'))))
        {
            return new(HostKind.Address, "", "", "");
        }

        var name = given.ToLowerInvariant();
        if (name == domain)
            return new(HostKind.Domain, name, port, "");
        if (!name.EndsWith("." + domain, StringComparison.Ordinal))
            return new(HostKind.Name, name, port, "");
        var prefix = name[..^(domain.Length + 1)];
        return prefix switch
        {
            [_, .., '.', 'i', 'p', 'f', 's'] => new(HostKind.Ipfs, name, port, given[..(prefix.Length - 5)]),
            [_, .., '.', 'i', 'p', 'n', 's'] => new(HostKind.Ipns, name, port, given[..(prefix.Length - 5)]),
            _ => new(HostKind.Name, name, port, prefix.Contains('.', StringComparison.Ordinal) ? "" : prefix),
        };
    }
}
