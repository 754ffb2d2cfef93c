namespace Cluster.Connector.Uploads;

/// <summary>The state that uploads share with deletions. Its files are in one directory.</summary>
public sealed class UploadRecords(string folder, TimeProvider timeProvider, ILogger logger) : IDisposable
{
    internal UploadJournal Journal { get; } = new(folder, logger);

    internal PinGate Gate { get; } = new();

    internal UnsettledUploads Unsettled { get; } = new(new SenderFiles(folder, logger), timeProvider);

    /// <inheritdoc/>
    public void Dispose()
    {
        Unsettled.Close();
        Journal.Dispose();
    }
}
