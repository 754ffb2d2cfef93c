namespace Cluster.Pinset.SystemRecords;

/// <summary>The local queues of requests whose size is not final. The numbers are stored.</summary>
public enum SizeQueue : byte
{
    /// <summary>The size is final.</summary>
    None = 0,

    /// <summary>The request was new when it arrived, and no whole copy was seen since. Only such a request is ever given up.</summary>
    Fetching = 1,

    /// <summary>The content may have had a whole copy, but no peer has reported its size.</summary>
    Unmeasured = 2,
}
