using Google.Protobuf;

namespace Cluster.Contracts;

/// <summary>Cuts lists into messages by bytes. A count is no bound: one pin can have 1 MiB, and gRPC clients accept 4 MB.</summary>
public static class MessagePages
{
    /// <summary>Bytes from which on a message of a stream takes no further item.</summary>
    public const int PageBytes = 128 << 10;

    /// <summary>Bytes of content with which a message stays below the 4 MB.</summary>
    public const int MaxBytes = 3_900_000;

    /// <summary>Returns the items in order, in pages that pass <see cref="PageBytes"/> by less than one item. No page is empty.</summary>
    public static IEnumerable<IReadOnlyList<T>> Split<T>(IEnumerable<T> items)
        where T : IMessage
    {
        var page = new List<T>();
        var bytes = 0;
        foreach (var item in items)
        {
            page.Add(item);
            bytes += CodedOutputStream.ComputeMessageSize(item);
            if (bytes < PageBytes)
                continue;
            yield return page;
            (page, bytes) = ([], 0);
        }

        if (page.Count > 0)
            yield return page;
    }
}
