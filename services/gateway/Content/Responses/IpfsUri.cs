using System.Buffers;
using Ipld;

namespace Cluster.Gateway.Content.Responses;

/// <summary>The header of IPIP-548, which gives the requested content as an <c>ipfs://</c> or <c>ipns://</c> URI in one spelling.</summary>
internal static class IpfsUri
{
    public const string Header = "Ipfs-Uri";

    private const int MaxLength = 8192;

    // A normalized path leaves these as they are, but the header must escape them.
    private static readonly SearchValues<char> Reserved = SearchValues.Create("$&+,:;=@");

    /// <summary>Returns the value for a request; null if it is too long.</summary>
    public static string? Format(ContentRequest request)
    {
        var path = request.Path.AsSpan().ContainsAny(Reserved)
            ? string.Concat(request.Path.Select(static letter => Reserved.Contains(letter) ? Uri.HexEscape(letter) : letter.ToString()))
            : request.Path;

        // The gateway has already redirected a request that spells an IPNS key in another base.
        var uri = request.IsSite ? $"ipns://{request.Name.TrimEnd('.').ToLowerInvariant()}{path}"
            : request.Name is ['b', ..] ? $"ipfs://{request.Name.ToLowerInvariant()}{path}"
            : $"ipfs://{request.Cid.ToV1().ToString(MultibaseEncoding.Base32)}{path}";
        return uri.Length <= MaxLength ? uri : null;
    }
}
