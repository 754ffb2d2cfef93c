using Cluster.Hosting.Lifetime;

namespace Cluster.Gateway.Budgets;

/// <summary>The gateway's parts of the <see cref="MemoryBudget"/>, which bound the memory of concurrent requests.</summary>
internal sealed class RequestBudgets(MemoryBudget memory)
{
    /// <summary>The budgets of all APIs of this process.</summary>
    public static RequestBudgets Shared { get; } = new(MemoryBudget.Current);

    public SharedBudget Bytes { get; init; } = new(MemoryBudget.MessageBytes, "bytes of large requests and responses");

    public SharedBudget Lists { get; init; } = WithReserve(memory.Lists, "concurrent lists");

    public SharedBudget Uploads { get; init; } = ForUploads(memory.Uploads, "concurrent uploads");

    /// <summary>The queues of the uploads. On a small machine they run out before the number of uploads does.</summary>
    public SharedBudget UploadBytes { get; } = ForUploads(memory.UploadBytes, "bytes of memory for uploads");

    /// <summary>Reads of content through the public API. They are counted apart, so that readers cannot keep uploads out.</summary>
    public SharedBudget Reads { get; } = WithReserve(Math.Min(memory.Reads, ProcessLimits.MaxDownloads), "concurrent reads");

    /// <summary>Responses of the content gateway. They have a budget of their own, so that readers cannot keep the APIs busy.</summary>
    public SharedBudget Downloads { get; init; } =
        WithReserve(Math.Min(memory.Downloads, ProcessLimits.MaxDownloads), "concurrent downloads");

    /// <summary>The indexes of ZIP files, and the very large directories on the way to a file.</summary>
    public SharedBudget Folders { get; init; } = new(memory.FolderBytes, "bytes of memory for large folders");

    private static SharedBudget WithReserve(long capacity, string unit) => new(capacity, unit) { Reserve = capacity / 8 };

    private static SharedBudget ForUploads(long capacity, string unit) =>
        new(capacity, unit) { Reserve = capacity / 8, KeptForFirstRequests = capacity / 2 };
}
