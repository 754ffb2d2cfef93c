using Cluster.Model;
using Ipld;

namespace Cluster.Backup;

/// <summary>Finds the pins that a restore of named CIDs needs. For a sharded file these are also its list and its shards.</summary>
internal static class PinSelection
{
    /// <summary>Returns the CIDs of the pins in version 1.</summary>
    /// <exception cref="BackupException">The backup has no pin for one of the CIDs.</exception>
    public static async Task<HashSet<Cid>> ResolveAsync(
        IBackupStore store, StoredBackup backup, IReadOnlyList<Cid> named, BlockReader blocks, CancellationToken cancellationToken)
    {
        var selected = named.Select(static cid => cid.ToV1()).ToHashSet();
        var pins = await FindAsync(selected);
        var found = pins.Select(static pin => pin.Cid.ToV1()).ToHashSet();
        if (named.FirstOrDefault(cid => !found.Contains(cid.ToV1())) is { IsDefined: true } unknown)
            throw new BackupException($"the backup {backup.Id} has no pin {unknown}. Choose another from \"backup ls\" with --id");

        var lists = pins.Where(static pin => pin.IsSharded).Select(static pin => pin.Reference).ToArray();
        if (lists.Length == 0)
            return selected;

        // A long list links pages instead of shards. A page differs from a shard in that its own CID is not in the pinset.
        var linked = await ReadLinksAsync(lists);
        var pages = linked.Except((await FindAsync(linked)).Select(static pin => pin.Cid.ToV1())).ToArray();
        return [.. selected, .. lists, .. linked, .. pages.Select(ShardParts.GetPagePin), .. await ReadLinksAsync(pages)];

        ValueTask<List<PinsetEntry>> FindAsync(HashSet<Cid> cids) =>
            ListReader.ReadEntriesAsync(store, backup.Manifest.Lists, cancellationToken)
                .Where(entry => entry.IsNewPin && cids.Contains(entry.Cid.ToV1()))
                .ToListAsync(cancellationToken);

        async Task<HashSet<Cid>> ReadLinksAsync(Cid[] nodes)
        {
            var links = new HashSet<Cid>();
            foreach (var node in nodes)
                links.UnionWith((await blocks.ReadAsync(node, cancellationToken))?.Links ?? []);
            return [.. links.Where(static link => link.Codec == Multicodec.DagCbor)];
        }
    }
}
