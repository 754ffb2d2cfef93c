using Cluster.Hosting.Lifetime;

namespace Cluster.Gateway.Http;

/// <summary>The budgets that bound the memory of concurrent requests (docs/reference/limits.md).</summary>
internal sealed class RequestBudgets(long maxBytes = 32 << 20, int maxLists = 16, int maxUploads = 128, int maxDownloads = 1024)
{
    /// <summary>The budgets of all APIs of this process.</summary>
    public static RequestBudgets Shared { get; } = new();

    public SharedBudget Bytes { get; } = new(maxBytes, "bytes of large requests and responses");

    /// <summary>Lists, which fill some megabytes of buffers in each service on their way.</summary>
    public SharedBudget Lists { get; } = new(maxLists, "concurrent lists");

    public SharedBudget Uploads { get; } = new(maxUploads, "concurrent uploads");

    /// <summary>Responses of the content gateway. They have a budget of their own, so that readers cannot keep the APIs busy.</summary>
    public SharedBudget Downloads { get; } = new(Math.Min(maxDownloads, ProcessLimits.MaxDownloads), "concurrent downloads");
}
