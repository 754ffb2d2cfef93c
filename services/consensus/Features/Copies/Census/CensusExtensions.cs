using Cluster.Contracts;
using Ipld;

namespace Cluster.Consensus.Census;

/// <summary>Common uses of a census.</summary>
public static class CensusExtensions
{
    /// <summary>Counts the copies of some pins, with their sizes. Those that have left the pinset are missing.</summary>
    public static async Task<Dictionary<Cid, PinCensus>> CountAsync(
        this ICopyCensus census, IEnumerable<Cid> cids, CancellationToken cancellationToken)
    {
        var pins = new Dictionary<Cid, PinCensus>();
        foreach (var page in cids.Distinct().Chunk(CopyLimits.MaxCids))
            await census.TakeAsync(new CensusQuery { Cids = page }, pin => new(pins.TryAdd(pin.Pin.Cid, pin)), cancellationToken);
        return pins;
    }
}
