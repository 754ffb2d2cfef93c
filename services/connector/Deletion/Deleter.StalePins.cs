using Cluster.Connector.Space;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Ipld;

namespace Cluster.Connector.Deletion;

// A list of pins from a snapshot names content that has been collected since. Such a pin keeps nothing, so removing it gives up nothing.
public sealed partial class Deleter
{
    /// <summary>Removes the pins whose root block is missing, and those that lack other blocks if the tracker keeps the rest.</summary>
    internal async Task<DropStalePinsResponse> DropStalePinsAsync(DropStalePinsRequest request, CancellationToken cancellationToken)
    {
        var response = new DropStalePinsResponse();
        if (client.IsUnpinDisabled)
            return response;
        var kept = request.Kept.Select(static cid => cid.ToCid()).ToHashSet();
        foreach (var chunk in request.Cids.Select(static cid => cid.ToCid()).Concat(kept).Chunk(StoredPartsWalk.BlocksPerLookup))
        {
            var stored = await client.FindStoredAsync(chunk, cancellationToken);
            foreach (var cid in chunk.Where(cid => kept.Contains(cid) || !stored.Contains(cid)))
            {
                // An upload may bring the blocks at any time, so the test is made when none can come to rely on the pin any more.
                using var removal = request.OnlyFinds ? null : uploads.Gate.BeginRemoval(cid);
                if ((removal is null && !request.OnlyFinds) || !await IsStaleAsync(cid, kept.Contains(cid), cancellationToken))
                    continue;
                if (request.OnlyFinds || await TryRemovePinAsync(cid, cancellationToken))
                    response.Cids.Add(cid.ToByteString());
            }
        }

        return response;
    }

    /// <summary>A root that is corrupt or on Kubo's denylist is not missing, and its pin may still keep the blocks below it.</summary>
    private async Task<bool> IsStaleAsync(Cid cid, bool isKept, CancellationToken cancellationToken) =>
        await (isKept ? StoredPartsWalk.FindGapAsync(client, blocks.Table, cid, cancellationToken) : Task.FromResult<Cid?>(cid)) is { } gap
        && (await client.FindMissingBlocksAsync([gap], cancellationToken)).Count > 0;
}
