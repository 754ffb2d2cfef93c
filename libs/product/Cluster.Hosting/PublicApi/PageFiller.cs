using Google.Protobuf;

namespace Cluster.Hosting.PublicApi;

/// <summary>Fills one page of a list, up to the requested number of items and about 1 MiB.</summary>
public sealed class PageFiller<T>(IList<T> page, int size, Func<T, string> getToken)
    where T : IMessage
{
    private const int DefaultSize = 100;
    private const int MaxSize = 1000;
    private const int MaxBytes = 1 << 20;

    private readonly int _maxCount = size switch
    {
        < 0 => throw ApiStatus.InvalidArgument("page_size", "expected 0 or more"),
        0 => DefaultSize,
        _ => Math.Min(size, MaxSize),
    };

    private int _bytes;

    /// <summary>The token of the last item if more follow; otherwise empty.</summary>
    public string NextToken { get; private set; } = "";

    /// <summary>Adds an item, or returns false if the page is full.</summary>
    public bool TryAdd(T item)
    {
        if (page.Count == _maxCount || _bytes >= MaxBytes)
        {
            NextToken = getToken(page[^1]);
            return false;
        }

        page.Add(item);
        _bytes += item.CalculateSize();
        return true;
    }
}
