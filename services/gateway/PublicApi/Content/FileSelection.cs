using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Cluster.Gateway.PublicApi.Content;

/// <summary>The status and the bytes of the response to a request for a file, after its conditions and its range.</summary>
internal readonly record struct FileSelection(int Status, long Offset, long Length)
{
    /// <summary>Applies If-None-Match, Range and If-Range. Several ranges or a malformed one select the whole file.</summary>
    public static FileSelection FromHeaders(IHeaderDictionary headers, string etag, long size)
    {
        if (EntityTagHeaderValue.TryParseList(headers.IfNoneMatch, out var known) && known.Any(tag => tag.Tag == etag || tag.Tag == "*"))
            return new(304, 0, 0);
        if ((headers.IfRange.Count > 0 && headers.IfRange != etag)
            || !RangeHeaderValue.TryParse(headers.Range.ToString(), out var wanted)
            || !wanted.Unit.Equals("bytes", StringComparison.OrdinalIgnoreCase)
            || wanted.Ranges.Count != 1)
        {
            return new(200, 0, size);
        }

        // A range without a start names the length of the file's end.
        var range = wanted.Ranges.Single();
        var (first, last) = range.From is { } from ? (from, range.To ?? size) : (Math.Max(0, size - (range.To ?? 0)), size);
        return first < size ? new(206, first, Math.Min(last, size - 1) - first + 1) : new(416, 0, 0);
    }
}
