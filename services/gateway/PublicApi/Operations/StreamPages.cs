using Google.Protobuf;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi.Operations;

/// <summary>Cuts a page off a stream.</summary>
internal static class StreamPages
{
    private const int DefaultSize = 100;
    private const int MaxSize = 1000;
    private const int MaxBytes = 1 << 20;

    public static RpcException RejectToken() => ApiStatus.InvalidArgument("page_token", "expected next_page_token of the previous page");

    /// <summary>Fills a page, and returns the token of its last item if more follow.</summary>
    public static async Task<string> FillAsync<T>(IList<T> page, int size, IAsyncEnumerable<T> items, Func<T, string> getToken)
        where T : IMessage
    {
        if (size < 0)
            throw ApiStatus.InvalidArgument("page_size", "expected 0 or more");
        var (maxCount, bytes) = (size == 0 ? DefaultSize : Math.Min(size, MaxSize), 0);
        await foreach (var item in items)
        {
            if (page.Count == maxCount || bytes >= MaxBytes)
                return getToken(page[^1]);
            page.Add(item);
            bytes += item.CalculateSize();
        }

        return string.Empty;
    }
}
