using System.Collections.Concurrent;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Workers;
using Cluster.Tracker.Operations;
using Grpc.Core;
using Ipld;

namespace Cluster.Tracker.Deletion;

/// <summary>Finds the sizes of removed content for one listing, within a limited time. Not thread-safe.</summary>
/// <param name="connector">Measures content.</param>
/// <param name="measured">The results of earlier listings, to which this one adds its own.</param>
/// <param name="timeProvider">The source of time.</param>
/// <param name="cancellationToken">Stops the requests to the IPFS daemon.</param>
internal sealed class RemovedSizes(
    Connector.ConnectorClient connector, ConcurrentDictionary<Cid, RemovedSizes.Measurement> measured, TimeProvider timeProvider,
    CancellationToken cancellationToken)
{
    private static readonly TimeSpan MeasureTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The time that one listing may spend on requests to the IPFS daemon. The next one measures further items.</summary>
    private static readonly TimeSpan MaxMeasuringTime = TimeSpan.FromSeconds(10);

    private readonly long _started = timeProvider.GetTimestamp();

    public required long RepoSize { get; init; }

    /// <summary>The size that is assumed for an item that cannot be measured: an equal share of the repository.</summary>
    public required long Estimate { get; init; }

    public required DateTimeOffset? IpfsUpSince { get; init; }

    /// <summary>Returns the size of an item, or else a guess.</summary>
    public async ValueTask<long> GetAsync(TrackedPin pin) =>
        await FindAsync(pin) ?? Math.Min(RepoSize, pin.Size > 0 ? pin.Size : Estimate);

    /// <summary>Returns the size of an item; null if it cannot be measured, or not in time.</summary>
    /// <exception cref="RpcException">The IPFS daemon is away.</exception>
    public async ValueTask<long?> FindAsync(TrackedPin pin)
    {
        // An IPFS daemon may have restarted with another disk, and no comparison with its pins looks at removed content.
        var bytes = pin is { Size: > 0, IsDamaged: false } && pin.CheckedAt >= IpfsUpSince ? pin.Size : await MeasureAsync(pin);

        // A stated size is chosen by the author of the content.
        return bytes > RepoSize ? RepoSize : bytes;
    }

    private async ValueTask<long?> MeasureAsync(TrackedPin pin)
    {
        if (measured.TryGetValue(pin.Cid, out var known) && known.RemovedAt == pin.Since && known.IpfsUpSince == IpfsUpSince)
            return known.Bytes;
        if (timeProvider.GetElapsedTime(_started) >= MaxMeasuringTime)
            return null;
        var bytes = await RequestAsync(pin.Cid);
        measured[pin.Cid] = new(pin.Since, IpfsUpSince, bytes);
        return bytes;
    }

    private async Task<long?> RequestAsync(Cid cid)
    {
        using var deadline = new Deadline(MeasureTimeout, timeProvider, cancellationToken);
        try
        {
            var response = await connector.MeasurePinAsync(new() { Cid = cid.ToByteString() }, cancellationToken: deadline.Token);
            return long.CreateSaturating(response.Bytes);
        }
        catch (Exception error) when (error is RpcException { StatusCode: not StatusCode.Unavailable } or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return null;
        }
    }

    /// <summary>The result of a request, which holds for one removal of a CID and for one run of the IPFS daemon.</summary>
    internal readonly record struct Measurement(DateTimeOffset RemovedAt, DateTimeOffset? IpfsUpSince, long? Bytes);
}
