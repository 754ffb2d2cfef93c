using Cluster.Contracts;
using Ipld;

namespace Cluster.Connector.Volunteering;

/// <summary>
/// Estimates how much of a disk a UnixFS DAG takes if each block is a file. Its root states only the sum of the blocks' lengths, so the
/// estimate follows a few links, chosen by their sizes, and takes the others to be like those. Not thread-safe.
/// </summary>
/// <param name="fetchAsync">Returns a block, which the repository fetches if it lacks it.</param>
/// <param name="unit">The bytes that a file takes at least. Its size is rounded up to a multiple of them.</param>
internal sealed class DiskSizeEstimator(Func<Cid, CancellationToken, Task<byte[]>> fetchAsync, ulong unit)
{
    private const int MaxSamples = 16;
    private const int MaxFetches = 64;
    private const int MaxFetchedBytes = 512 << 10;
    private const int MaxFingerprints = 8;

    // A link takes more than this, so a part of a file whose blocks exceed its data by less is a single block.
    private const ulong MaxLeafOverhead = 32;

    private int _fetches;
    private long _fetchedBytes;

    /// <summary>Returns the fingerprints of the largest links of a root. Unrelated folders often share a small file.</summary>
    public static IEnumerable<ulong> GetFingerprints(byte[] root)
    {
        var links = DagPbNode.Decode(root).Links.ToList();
        var mean = links.Count > 0 ? links.Average(static link => (double)link.Size) : 0;
        return links.Where(link => link.Size >= mean).OrderByDescending(static link => link.Size)
            .Select(static link => DeltaFormat.GetFingerprint(link.Cid)).Distinct().Take(MaxFingerprints);
    }

    public double RoundUp(double bytes) => Math.Ceiling(Math.Max(1, bytes) / unit) * unit;

    /// <summary>Returns the estimate for a dag-pb root. If the token is cancelled, the samples so far count.</summary>
    public Task<double> EstimateAsync(Cid root, byte[] block, CancellationToken cancellationToken) =>
        EstimateAsync(root, block, MaxSamples, cancellationToken);

    /// <summary>Returns links at even distances along the bytes of all, each with the number of times that it was hit.</summary>
    private static IEnumerable<(DagPbLink Link, int Hits)> Sample(List<DagPbLink> links, int samples)
    {
        var (step, end, taken) = (links.Sum(static link => link.Size + 1.0) / samples, 0.0, 0);
        foreach (var link in links)
        {
            end += link.Size + 1.0;
            var reached = (int)Math.Round(end / step);
            if (reached > taken)
                yield return (link, reached - taken);
            taken = reached;
        }
    }

    private async Task<double> EstimateAsync(Cid cid, byte[] block, int samples, CancellationToken cancellationToken)
    {
        var dataSizes = FileNode.Parse(cid, block)?.Fields.BlockSizes ?? [];
        var (bytes, inner) = (RoundUp(block.Length), new List<DagPbLink>());
        foreach (var (index, link) in DagPbNode.Decode(block).Links.Index())
        {
            if (link.Cid.Codec != Multicodec.DagPb || (index < dataSizes.Count && link.Size - dataSizes[index] <= MaxLeafOverhead))
                bytes += RoundUp(link.Size);
            else
                inner.Add(link);
        }

        // The ratio says how much more a link takes than one block of its size would.
        double ratios = 0, weight = 0, unseen = inner.Sum(link => RoundUp(link.Size));
        foreach (var (link, hits) in Sample(inner, samples))
        {
            if (await TryEstimateAsync(link.Cid, hits, cancellationToken) is not { } below)
                continue;
            ratios += hits * below / RoundUp(link.Size);
            weight += hits;
            (bytes, unseen) = (bytes + below, unseen - RoundUp(link.Size));
        }

        return bytes + (unseen * (weight > 0 ? Math.Max(1, ratios / weight) : 1));
    }

    /// <returns>Null if a limit is reached, or if the block is no UnixFS node.</returns>
    private async Task<double?> TryEstimateAsync(Cid cid, int samples, CancellationToken cancellationToken)
    {
        if (_fetches++ >= MaxFetches || _fetchedBytes >= MaxFetchedBytes || cancellationToken.IsCancellationRequested)
            return null;
        try
        {
            var block = await fetchAsync(cid, cancellationToken);
            _fetchedBytes += block.Length;
            return await EstimateAsync(cid, block, samples, cancellationToken);
        }
        catch (Exception error) when (error is IpldDecodeException or InvalidDataException || cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }
}
