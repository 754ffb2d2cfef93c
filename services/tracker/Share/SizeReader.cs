using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Workers;
using Grpc.Core;
using Ipld;

namespace Cluster.Tracker.Share;

/// <summary>Reads the sizes of pins in the background, because a root may take long to find. Not thread-safe.</summary>
internal sealed class SizeReader(ShareSizeService.ShareSizeServiceClient connector, TimeProvider timeProvider, ILogger logger)
{
    private const int MaxReads = 32;
    private const int MaxBlockBytes = 2 << 20;

    // A size of 0 would stand for an unread one, and a size of 1 for a direct pin.
    private const long MinSize = 2;

    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(30);

    private readonly Dictionary<ShareEntry, Task<EstimateDiskSizeResponse?>> _running = [];
    private Queue<ShareEntry> _queued = [];

    public bool IsBusy => _queued.Count + _running.Count > 0;

    /// <summary>Queues the reads. The choice of a share waits for first attempts, so repeated ones come last.</summary>
    public void Plan(IEnumerable<ShareEntry> pins) =>
        _queued = new(pins.Where(pin => !_running.ContainsKey(pin)).OrderBy(static pin => pin.Failures));

    /// <summary>Stores the results that have arrived.</summary>
    public async Task CollectAsync()
    {
        foreach (var (pin, read) in _running.Where(static each => each.Value.IsCompleted).ToList())
        {
            _running.Remove(pin);
            if (await read is { } size)
                (pin.Size, pin.Links, pin.Failures) = (Math.Max(MinSize, long.CreateSaturating(size.Bytes)), size.Links.ToArray(), 0);
            else
                pin.Postpone(timeProvider.GetElapsedTime(0));
        }
    }

    /// <summary>Starts as many reads as there is room for, because each leaves blocks behind until the next collection.</summary>
    public void Start(long room, CancellationToken cancellationToken)
    {
        while (_running.Count < Math.Clamp(room / MaxBlockBytes, 1, MaxReads) && _queued.TryDequeue(out var pin))
            _running[pin] = ReadAsync(pin.Cid, cancellationToken);
    }

    /// <returns>Null if the size could not be read.</returns>
    private async Task<EstimateDiskSizeResponse?> ReadAsync(Cid cid, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(ReadTimeout, timeProvider, cancellationToken);
        try
        {
            return await connector.EstimateDiskSizeAsync(new() { Cid = cid.ToByteString() }, cancellationToken: deadline.Token);
        }
        catch (Exception error) when (error is RpcException or OperationCanceledException)
        {
            ShareLog.SizeUnknown(logger, cid, error.Message);
            return null;
        }
    }
}
