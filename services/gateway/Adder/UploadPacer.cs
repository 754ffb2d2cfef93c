using Cluster.Contracts.Api.V1;
using Cluster.Contracts.V1;
using Cluster.Hosting.Workers;
using Google.Protobuf;
using KuboRpc;

namespace Cluster.Gateway.Adder;

/// <summary>A peer that holds an upload up.</summary>
internal sealed record UploadWait(ByteString Peer, UploadStage Stage, long BytesPerSecond = 0);

/// <summary>
/// Follows the progress of the destinations of one upload. It drops those that <see cref="LagRule"/> names, and tells the sender for which
/// it waits. It decides for the local IPFS daemon and for the other peers alike, so that they cannot each be dropped in favour of the
/// other. Thread-safe.
/// </summary>
internal sealed class UploadPacer : IAsyncDisposable
{
    /// <summary>With the interval, this makes the five seconds over which a speed is measured.</summary>
    private const int MaxSamples = 11;

    /// <summary>The share of the time for which a destination must be busy to count as the one that holds the upload up.</summary>
    private const double MinAwaitedShare = 0.6;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private readonly Queue<Sample> _samples = new();
    private readonly IReadOnlyList<BlockDestination> _destinations;
    private readonly HashSet<ByteString> _stuck = [];
    private readonly UploadRoute _route;
    private readonly RunningUploads _uploads;
    private readonly TimeProvider _timeProvider;
    private readonly ITimer _timer;
    private long _bytes;
    private long _blocks;
    private int? _roots;

    public UploadPacer(IReadOnlyList<BlockDestination> destinations, UploadRoute route, RunningUploads uploads, TimeProvider timeProvider)
    {
        _destinations = destinations;
        _route = route;
        _uploads = uploads;
        _timeProvider = timeProvider;
        Source = new(timeProvider);
        _timer = timeProvider.CreateTimer(static self => ((UploadPacer)self!).Check(), this, CheckInterval, CheckInterval);
    }

    /// <summary>Is busy while the upload waits for no destination, because it reads and hashes its content.</summary>
    public DestinationMeter Source { get; }

    /// <summary>The bytes of the blocks so far.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>The wait for the holders after the commit; null before that.</summary>
    public CopyWait? CopyWait { get; set; }

    /// <summary>Returns whether a peer was dropped as <see cref="LagRule.IsStuck"/>, so that it is not worth waiting for later.</summary>
    public bool WasStuck(ByteString peer)
    {
        lock (_lock)
            return _stuck.Contains(peer);
    }

    public void CountBlock(int bytes)
    {
        Interlocked.Add(ref _bytes, bytes);
        Interlocked.Increment(ref _blocks);
    }

    /// <summary>Notes that no further block follows.</summary>
    public void Complete(int roots)
    {
        Source.End();
        lock (_lock)
            _roots = roots;
    }

    /// <summary>Returns the destinations that have been busy for most of the last seconds.</summary>
    public IReadOnlyList<UploadWait> GetWaits()
    {
        lock (_lock)
        {
            if (_samples.Count < 2)
                return [];
            var first = _samples.Peek();
            var last = _samples.Last();
            var time = _timeProvider.GetElapsedTime(first.At, last.At);
            List<UploadWait> waits = [];
            foreach (var (peer, now) in last.Peers)
            {
                var before = first.Peers.GetValueOrDefault(peer) ?? new();
                if (now.Ended || time <= TimeSpan.Zero || now.BusyMillis - before.BusyMillis < MinAwaitedShare * time.TotalMilliseconds)
                    continue;
                waits.Add(_roots is not null && now.Bytes == Bytes
                    ? new(peer, UploadStage.Storing)
                    : new(peer, UploadStage.Receiving, (long)((now.Bytes - before.Bytes) / time.TotalSeconds)));
            }

            return waits;
        }
    }

    /// <summary>Returns when no further destination can be dropped.</summary>
    public ValueTask DisposeAsync()
    {
        _uploads.Remove(this);
        return _timer.DisposeAsync();
    }

    private void Check()
    {
        lock (_lock)
        {
            var peers = _destinations.SelectMany(static destination => destination.ReadProgress()).ToDictionary();
            _samples.Enqueue(new(_timeProvider.GetTimestamp(), peers));
            if (_samples.Count > MaxSamples)
                _samples.Dequeue();
            var pinningTime = KuboClient.GetPinningTime(Bytes, Interlocked.Read(ref _blocks), _roots ?? 0);
            var rule = new LagRule(_route.Required, TimeSpan.FromMilliseconds(Source.Read().BusyMillis), pinningTime);
            var stuck = peers.Where(each => rule.IsStuck(each.Value)).Select(static each => each.Key).ToList();
            var failed = _destinations.SelectMany(static destination => destination.Failures).Select(static failure => failure.Peer);
            var candidates = _route.Candidates?.Intersect(_route.Peers).Except(failed).Except(stuck).ToList();
            foreach (var peer in rule.FindLaggards(peers, _uploads.WasDropped, candidates))
            {
                if (stuck.Contains(peer))
                    _stuck.Add(peer);
                _uploads.NoteDropped(peer);
                _destinations.Single(destination => destination.Peers.Contains(peer)).Drop(peer);
            }
        }
    }

    private sealed record Sample(long At, Dictionary<ByteString, DestinationProgress> Peers);
}
