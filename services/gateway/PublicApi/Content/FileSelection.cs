using Cluster.Gateway.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Cluster.Gateway.PublicApi.Content;

/// <summary>The status and the bytes of the response to a request for a file, after its conditions and its range.</summary>
internal readonly record struct FileSelection(int Status, long Offset, long Length)
{
    /// <summary>Applies the conditions and the range. Several ranges or a malformed one select the whole file.</summary>
    /// <param name="headers">The headers of the request.</param>
    /// <param name="etag">The entity tag of the file.</param>
    /// <param name="size">The size of the file.</param>
    /// <param name="takesFirstRange">Whether several ranges select the first one instead, as they do in Kubo's gateway.</param>
    /// <param name="modified">The time that the response gives as <c>Last-Modified</c>, if any.</param>
    public static FileSelection FromHeaders(
        IHeaderDictionary headers, string etag, long size, bool takesFirstRange = false, DateTimeOffset? modified = null)
    {
        var status = Preconditions.Evaluate(headers, etag, modified, hasRanges: true);
        if (status is 304 or 412)
            return new(status, 0, 0);
        if (status == 200
            || !RangeHeaderValue.TryParse(headers.Range.ToString(), out var wanted)
            || !wanted.Unit.Equals("bytes", StringComparison.OrdinalIgnoreCase)
            || (wanted.Ranges.Count != 1 && !takesFirstRange))
        {
            return new(200, 0, size);
        }

        // A range without a start names the length of the file's end.
        var range = wanted.Ranges.First();
        var (first, last) = range.From is { } from ? (from, range.To ?? size) : (Math.Max(0, size - (range.To ?? 0)), size);
        return first < size ? new(206, first, Math.Min(last, size - 1) - first + 1) : new(416, 0, 0);
    }
}
