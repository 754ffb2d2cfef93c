using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;
using Line = Cluster.Contracts.V1.ReadSeriesResponse.Types.Line;

namespace Cluster.Monitor.Series;

/// <summary>The samples of the last day, numbered by their interval. Thread-safe.</summary>
public sealed class SeriesStore
{
    /// <summary>Time between two samples.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private const int SamplesPerHour = 120;
    private const int MaxHours = 24;
    private const int MaxPeers = 100;
    private const double Gap = -1;
    private const string FreeBytes = "free_bytes";

    private static readonly (string Name, Func<PeerFigures, ulong?> Read)[] Figures =
    [
        ("pins", peer => peer.Counts?.Scrub.Copies),
        ("waiting", peer => peer.Counts?.Queue.PinQueued),
        ("pinning", peer => peer.Counts?.Queue.Pinning),
        ("failed", peer => peer.GetFailed()),
        (FreeBytes, peer => peer.GetFreeBytes()),
    ];

    private readonly Lock _lock = new();
    private readonly Queue<Sample> _samples = [];
    private readonly Dictionary<ByteString, Track> _peers = [];

    /// <summary>Adds a sample. Numbers do not fall; those that are skipped are gaps.</summary>
    public void Add(long number, GetFiguresResponse figures)
    {
        var totals = Array.ConvertAll(
            Figures, figure => figures.Peers.Select(figure.Read).OfType<ulong>().Select(value => (double)value).DefaultIfEmpty(Gap).Sum());
        totals[0] = figures.Pins;
        lock (_lock)
        {
            Trim(_samples, number);
            _samples.Enqueue(new(number, totals));
            foreach (var (id, track) in _peers)
            {
                Trim(track.Samples, number);
                if (track.Samples.Count == 0)
                    _peers.Remove(id);
            }

            foreach (var peer in figures.Peers.Where(peer => _peers.Count < MaxPeers || _peers.ContainsKey(peer.Peer.Id)))
            {
                var track = _peers[peer.Peer.Id] = new(peer.Peer, _peers.GetValueOrDefault(peer.Peer.Id)?.Samples ?? []);
                track.Samples.Enqueue(new(number, Array.ConvertAll(Figures, figure => figure.Read(peer) ?? Gap)));
            }
        }
    }

    /// <summary>Returns the requested series up to the sample with a number, which was taken at a time.</summary>
    /// <exception cref="RpcException">The request is invalid.</exception>
    public ReadSeriesResponse Read(ReadSeriesRequest request, long last, DateTimeOffset lastTime)
    {
        var names = Array.ConvertAll(Figures, figure => figure.Name);
        if (request.Names.Except(names).Any())
            throw new RpcException(new(StatusCode.InvalidArgument, $"names: expected some of {string.Join(", ", names)}"));
        if (request.Hours is < 0 or > MaxHours)
            throw new RpcException(new(StatusCode.InvalidArgument, "hours: expected 1 to 24"));
        var first = Math.Max(0, last + 1 - (Math.Max(1, request.Hours) * SamplesPerHour));
        lock (_lock)
        {
            var lines =
                from name in request.Names.Count > 0 ? request.Names.Distinct() : names
                from track in GetTracks(name, request.Peer)
                select new Line { Name = name, Peer = track.Peer, Values = { GetValues(track, Array.IndexOf(names, name), first, last) } };
            return new ReadSeriesResponse
            {
                Start = (lastTime - (Interval * (last - first))).ToMessage(),
                IntervalSeconds = (int)Interval.TotalSeconds,
                Lines = { lines },
            };
        }
    }

    private static void Trim(Queue<Sample> samples, long last)
    {
        while (samples.TryPeek(out var oldest) && oldest.Number <= last - (MaxHours * SamplesPerHour))
            samples.Dequeue();
    }

    private static double[] GetValues(Track track, int figure, long first, long last)
    {
        var values = new double[last - first + 1];
        Array.Fill(values, Gap);
        foreach (var sample in track.Samples.Where(sample => sample.Number >= first && sample.Number <= last))
            values[sample.Number - first] = sample.Values[figure];
        return values;
    }

    private Track[] GetTracks(string name, ByteString peer) =>
        !peer.IsEmpty ? [_peers.GetValueOrDefault(peer) ?? new(new NamedPeer { Id = peer }, [])]
        : name == FreeBytes ? [.. _peers.Values]
        : [new(null, _samples)];

    private readonly record struct Sample(long Number, double[] Values);

    private sealed record Track(NamedPeer? Peer, Queue<Sample> Samples);
}
