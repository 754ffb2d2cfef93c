using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace Cluster.Gateway.Http;

/// <summary>
/// Evaluates the conditions of a GET or HEAD in the order of RFC 9110, section 13.2.2. ASP.NET Core does this only inside its file results,
/// which also insist on sending the body, so only its parsers are used here.
/// </summary>
internal static class Preconditions
{
    /// <summary>Returns 412 or 304 if a condition says so, 206 if the request's range applies, and otherwise 200.</summary>
    /// <param name="request">The headers of the request.</param>
    /// <param name="etag">The entity tag of the response, which may be weak; empty if it has none.</param>
    /// <param name="modified">The <c>Last-Modified</c> of the response. Without one, only <c>If-Range</c> can fail by a date.</param>
    /// <param name="hasRanges">Whether a part of the response can be sent.</param>
    public static int Evaluate(IHeaderDictionary request, string etag, DateTimeOffset? modified = null, bool hasRanges = false)
    {
        if (IsGiven(request.IfMatch) ? !Matches(request.IfMatch, etag, isStrong: true) : modified > ParseDate(request.IfUnmodifiedSince))
            return 412;
        if (IsGiven(request.IfNoneMatch)
            ? Matches(request.IfNoneMatch, etag, isStrong: false)
            : modified <= ParseDate(request.IfModifiedSince))
        {
            return 304;
        }

        var isSame = !IsGiven(request.IfRange) || (etag is ['"', ..] && request.IfRange == etag)
            || (modified is not null && modified == ParseDate(request.IfRange));
        return hasRanges && isSame && IsGiven(request.Range) ? 206 : 200;
    }

    private static bool IsGiven(StringValues header) => !StringValues.IsNullOrEmpty(header);

    private static bool Matches(StringValues header, string etag, bool isStrong)
    {
        var own = EntityTagHeaderValue.TryParse(etag, out var parsed) ? parsed : null;
        return EntityTagHeaderValue.TryParseList(header, out var tags) && tags.Any(tag => tag.Tag == "*" || tag.Compare(own, isStrong));
    }

    private static DateTimeOffset? ParseDate(StringValues header) =>
        header is [{ } text] && HeaderUtilities.TryParseDate(text, out var date) ? date : null;
}
