using System.Buffers.Text;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.PublicApi;
using Google.Protobuf;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Gateway.PublicApi.Content;

/// <summary>A checked <see cref="ListDirectoryRequest"/>.</summary>
/// <param name="Content">The pin, which the caller may not be allowed to see.</param>
/// <param name="Path">The directory below it.</param>
/// <param name="Query">Null for a plain listing, which older holders can serve too.</param>
internal sealed record ListingRequest(string Content, string Path, V1.ListingQuery? Query)
{
    private const int MaxFilterLength = 255;

    public static ListingRequest Parse(ListDirectoryRequest request)
    {
        if (request.PageSize < 0)
            throw ApiStatus.InvalidArgument("page_size", "it cannot be negative");
        var query = new V1.ListingQuery
        {
            Recursive = request.Recursive,
            Sorted = request.Sorted || request.NaturalOrder,
            NaturalOrder = request.NaturalOrder,
            Filter = CheckFilter(request.Filter, mayBeEmpty: true),
            Limit = request.PageSize,
            Attributes = request.Attributes,
        };
        if (request.PageToken.Length == 0)
            return new(request.Cid, request.Path, query.CalculateSize() > 0 ? query : null);
        var earlier = ParseToken(request.PageToken)
            ?? throw ApiStatus.InvalidArgument("page_token", "give the next_page_token of the previous page");
        query.After.Add(earlier.Query.After);
        return new(ApiFields.FormatCid(earlier.Cid), earlier.Path, query);
    }

    /// <summary>Returns a filter for the names of entries, if it is valid.</summary>
    public static string CheckFilter(string filter, bool mayBeEmpty) =>
        filter.Length <= MaxFilterLength && !filter.Contains('/', StringComparison.Ordinal) && (mayBeEmpty || filter.Length > 0)
            ? filter
            : throw ApiStatus.InvalidArgument("filter", $"give a part of one name, without a slash, in up to {MaxFilterLength} characters");

    /// <summary>The token has the CID, because the name of a folder may mean another version when the next page is read.</summary>
    public static string CreateToken(ContentTarget target, IEnumerable<ByteString> position) => Base64Url.EncodeToString(
        new V1.ListFilesRequest { Cid = target.Root.ToByteString(), Path = target.Path, Query = new() { After = { position } } }
            .ToByteArray());

    private static V1.ListFilesRequest? ParseToken(string token)
    {
        try
        {
            var earlier = V1.ListFilesRequest.Parser.ParseFrom(Base64Url.DecodeFromChars(token));
            return earlier.Query is { After.Count: > 0 } && Cid.TryFromBytes(earlier.Cid.Span, out _, out _) ? earlier : null;
        }
        catch (Exception error) when (error is FormatException or InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
