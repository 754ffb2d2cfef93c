using Ipld;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>The disk of an IPFS daemon. As in Kubo, a block that is present is never replaced, even if it is rotten.</summary>
internal sealed class SimRepo
{
    private readonly Dictionary<SimBlock, bool> _isWhole = [];
    private readonly Dictionary<SimBlock, bool> _trash = [];
    private readonly Dictionary<Multihash, long> _wholeReads = [];
    private readonly HashSet<Multihash> _proven = [];

    /// <summary>The number of times that a block was read for its hash.</summary>
    public long Reads { get; private set; }

    /// <summary>The recursive pins.</summary>
    public HashSet<Content> Pins { get; } = [];

    /// <summary>The pins of a root block alone. A recursive pin replaces a direct one.</summary>
    public HashSet<Content> DirectPins { get; } = [];

    /// <summary>The pins that an upload has made and that the tracker has not taken over.</summary>
    public HashSet<Content> Uploads { get; } = [];

    /// <summary>Whether the last hashing of a content found it whole. Content that was never hashed here is missing.</summary>
    public Dictionary<Content, bool> LastChecks { get; } = [];

    /// <summary>The pins that were damaged when this disk returned, and that no hashing has read since.</summary>
    public HashSet<Content> UnreadDamage { get; } = [];

    /// <summary>The blocks of each open request of an import. They are kept as if they were pinned.</summary>
    public List<IReadOnlyList<SimBlock>> Importing { get; } = [];

    /// <summary>The anchors that the connector has stored, with the blocks below each.</summary>
    public Dictionary<Cid, SimBlock[]> Nodes { get; } = [];

    /// <summary>The pins that are not those of a content, with the blocks that each keeps.</summary>
    public Dictionary<Cid, SimBlock[]> Anchors { get; } = [];

    /// <summary>The pins that were on this disk while it was absent, and that the tracker has not made again since.</summary>
    public HashSet<Content> Leftovers { get; } = [];

    /// <summary>The anchors that were on this disk while it was absent.</summary>
    public HashSet<Cid> LeftoverAnchors { get; } = [];

    /// <summary>The anchors that cannot be pinned, because they link a root that the IPFS daemon rejects.</summary>
    public HashSet<Cid> UnpinnableNodes { get; } = [];

    /// <summary>The counters beside the blocks and beside the list of pins.</summary>
    public Hosting.Stores.StoreCounts Counts { get; set; } = new(0, 0);

    public IEnumerable<SimBlock> Blocks => _isWhole.Keys;

    /// <summary>The blocks whose files a collection by the peer has moved away.</summary>
    public IEnumerable<SimBlock> Trashed => _trash.Keys;

    /// <summary>The blocks that Kubo's own collection keeps.</summary>
    public IEnumerable<SimBlock> Needed =>
        Pins.SelectMany(content => content.Blocks).Concat(Anchored).Concat(DirectPins.Select(content => content.Root));

    private IEnumerable<SimBlock> Anchored => Importing.Concat(Anchors.Values).SelectMany(blocks => blocks);

    public long Bytes => _isWhole.Keys.Sum(block => block.Size);

    public long GetMissingBytes(Content content) => content.Blocks.Where(block => !Has(block)).Sum(block => block.Size);

    /// <summary>Returns the bytes that a collection would free only because some pins were removed.</summary>
    public long GetBytesKeptOnlyBy(IReadOnlyCollection<Content> pins) => pins.SelectMany(content => content.Blocks)
        .Except(Pins.Except(pins).SelectMany(content => content.Blocks).Concat(Anchored)).Where(Has).Sum(block => block.Size);

    public bool Has(SimBlock block) => _isWhole.ContainsKey(block);

    public bool HasWhole(SimBlock block) => _isWhole.GetValueOrDefault(block);

    /// <summary>Returns whether a content could be read here after a garbage collection.</summary>
    public bool Keeps(Content content) => Pins.Contains(content) && content.Blocks.All(HasWhole);

    /// <summary>Returns whether a content is whole here, and either pinned or under the anchor of an upload.</summary>
    public bool Secures(Content content) =>
        content.Blocks.All(HasWhole) && (Pins.Contains(content) || !content.Blocks.Except(Anchored).Any());

    /// <summary>Returns whether the root block of a content could be read here after a garbage collection.</summary>
    public bool KeepsRoot(Content content) => (Pins.Contains(content) || DirectPins.Contains(content)) && HasWhole(content.Root);

    /// <summary>Returns whether a block was whole when it was last read, and has not been collected since.</summary>
    public bool IsProven(SimBlock block) => _proven.Contains(block.Cid.Multihash);

    public bool WasReadWholeAfter(SimBlock block, long reads) => _wholeReads.GetValueOrDefault(block.Cid.Multihash) > reads;

    public void OnRead(Multihash block, bool isWhole)
    {
        Reads++;
        _ = isWhole ? _proven.Add(block) : _proven.Remove(block);
        if (isWhole)
            _wholeReads[block] = Reads;
    }

    public void Put(SimBlock block) => _isWhole.TryAdd(block, true);

    public void Replace(SimBlock block) => _isWhole[block] = true;

    public bool TryMoveToTrash(SimBlock block) => _isWhole.Remove(block, out var isWhole) && _trash.TryAdd(block, isWhole);

    public void Restore(Func<SimBlock, bool> isSelected)
    {
        foreach (var block in Trashed.Where(isSelected).ToList())
        {
            _isWhole.TryAdd(block, _trash[block]);
            _trash.Remove(block);
        }
    }

    public void Delete(SimBlock block)
    {
        _isWhole.Remove(block);
        _proven.Remove(block.Cid.Multihash);
    }

    public void Rot(SimBlock block)
    {
        // A hash that found damage says nothing about a copy that has become whole since.
        ForgetFailedChecks(content => content.Blocks.All(HasWhole));
        _isWhole[block] = false;
    }

    public void ForgetFailedChecks(Func<Content, bool> isSelected)
    {
        foreach (var (content, _) in LastChecks.Where(check => !check.Value && isSelected(check.Key)).ToList())
            LastChecks.Remove(content);
    }

    /// <summary>Takes a snapshot of the directory of the blocks, and returns the action that restores it.</summary>
    public Action SnapshotBlocks()
    {
        var blocks = _isWhole.Concat(_trash).ToList();
        var count = Counts.Blocks;
        return () =>
        {
            // A snapshot with the present counter is the present disk, as far as it has the same blocks.
            var same = blocks.Intersect(count == Counts.Blocks ? _isWhole : []);
            _proven.IntersectWith(same.Select(static block => block.Key.Cid.Multihash));
            _isWhole.Clear();
            _trash.Clear();
            blocks.ForEach(block => _isWhole.TryAdd(block.Key, block.Value));
            Counts = Counts with { Blocks = count };
        };
    }

    /// <summary>Takes a snapshot of the datastore with the list of pins, and returns the action that restores it.</summary>
    public Action SnapshotPinList()
    {
        var pins = Pins.ToList();
        var directPins = DirectPins.ToList();
        var anchors = Anchors.ToList();
        var count = Counts.Pins;
        return () =>
        {
            LosePinList();
            Pins.UnionWith(pins);
            DirectPins.UnionWith(directPins);
            anchors.ForEach(anchor => Anchors.Add(anchor.Key, anchor.Value));
            Counts = Counts with { Pins = count };
        };
    }

    /// <summary>Loses the datastore, and keeps the blocks.</summary>
    public void LosePinList()
    {
        Pins.Clear();
        DirectPins.Clear();
        Uploads.Clear();
        Anchors.Clear();
    }

    /// <summary>Deletes all leaves and leaves the pins as they are.</summary>
    public void DeleteLeaves()
    {
        LastChecks.Clear();
        foreach (var leaf in _isWhole.Keys.Where(block => block.IsLeaf).ToList())
            _isWhole.Remove(leaf);
    }

    /// <summary>Deletes the blocks that belong to no pin, no upload and none of the given fetches.</summary>
    public void CollectGarbage(IEnumerable<Content> fetching)
    {
        foreach (var block in _isWhole.Keys.Except(Needed).Except(fetching.SelectMany(content => content.Blocks)).ToList())
            Delete(block);
    }
}
