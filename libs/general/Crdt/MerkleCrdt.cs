using System.Buffers.Binary;
using Crdt.States;

namespace Crdt;

/// <summary>
/// The replicated set: heads, merged nodes, and traversals towards missing nodes. Does no I/O: inputs come with a transaction, and actions
/// are returned in a <see cref="CrdtOutput"/>. Not thread-safe. After a failed commit the instance must be discarded and created again,
/// because its memory is ahead of the store.
/// </summary>
/// <remarks>
/// go-ds-crdt forgets an interrupted traversal until another node links to it. Here the missing blocks are stored in the transaction that
/// found them, so that the traversal continues after a restart or when a peer returns.
/// </remarks>
public sealed partial class MerkleCrdt
{
    private readonly SortedDictionary<BlockId, ulong> _heads = [];
    private readonly Dictionary<BlockId, PendingRoot> _roots = [];
    private readonly Dictionary<BlockId, BlockId> _missing = []; // block -> root of the walk that waits for it
    private readonly HashSet<BlockId> _announced = []; // roots that are not fetched yet
    private readonly HashSet<BlockId> _adoptable = []; // of those: announced while we had no heads at all
    private readonly HashSet<BlockId> _seenInBroadcasts = [];

    private MerkleCrdt()
    {
    }

    /// <summary>Current heads with their heights, ascending by CID.</summary>
    public IReadOnlyDictionary<BlockId, ulong> Heads => _heads;

    /// <summary>
    /// The heads, and merged roots that are not heads yet because ancestors are missing. They are broadcast too: if no peer can provide the
    /// ancestors any more, other replicas would never receive these roots otherwise.
    /// </summary>
    public IReadOnlyCollection<BlockId> HeadsToBroadcast
    {
        get
        {
            if (_roots.Count == 0) return _heads.Keys;
            return [.. _heads.Keys, .. _roots.Where(root => !root.Value.HasParent && !_heads.ContainsKey(root.Key)).Select(root => root.Key).Order()];
        }
    }

    /// <summary>Height of the highest head; 0 without any.</summary>
    public ulong MaxHeight => _heads.Count == 0 ? 0 : _heads.Values.Max();

    /// <summary>Blocks that are known to be missing.</summary>
    public IReadOnlyCollection<BlockId> Missing => _missing.Keys;

    /// <summary>Whether received heads or their ancestors are awaited. Ancestors no longer count once one could not be had.</summary>
    public bool IsFetching => _announced.Count > 0 || IsCatchingUp;

    /// <summary>Whether a block could not be had, so that a repair is due.</summary>
    public bool IsDirty { get; private set; }

    /// <summary>Reads the state of a store; an empty one is a new replica.</summary>
    public static MerkleCrdt Open(ICrdtTransaction store)
    {
        var core = new MerkleCrdt();
        foreach (var (key, value) in store.Scan(CrdtKeys.Heads.ToArray()))
            core._heads.Add(CrdtKeys.Id(key), BinaryPrimitives.ReadUInt64LittleEndian(value));
        foreach (var (key, value) in store.Scan(CrdtKeys.Roots.ToArray()))
            core._roots.Add(CrdtKeys.Id(key), PendingRoot.Parse(value));
        foreach (var (key, value) in store.Scan(CrdtKeys.Missing.ToArray()))
        {
            var (block, root) = (CrdtKeys.Id(key), BlockId.FromDigest(value.AsSpan(0, BlockId.DigestLength)));
            core._missing.Add(block, root);
            if (core._roots.TryGetValue(root, out var record)) record.Missing.Add(block);
        }
        core.IsDirty = store.TryGet(CrdtKeys.Dirty, out _);
        core.IsMergingState = StateMerge.IsRunning(store);
        return core;
    }

    /// <summary>The raw bytes of a stored block, to serve to other replicas.</summary>
    public static bool TryGetBlock(ICrdtTransaction store, BlockId id, out byte[]? bytes) => store.TryGet(CrdtKeys.Block(id), out bytes);

    /// <summary>Returns the key of a block, for owners of a store that read it without a copy.</summary>
    public static byte[] KeyOfBlock(BlockId id) => CrdtKeys.Block(id);

    /// <summary>Whether a block is merged; false if it had a stamp and is deleted.</summary>
    public static bool IsMerged(ICrdtTransaction store, BlockId id) => SeenSet.Contains(store, new NodeRef(id));

    /// <summary>Whether a node is merged, or is part of a state that is being merged.</summary>
    public static bool IsMerged(ICrdtTransaction store, NodeRef node) => SeenSet.Contains(store, node);

    /// <summary>The value of a key, or null.</summary>
    public static byte[]? Get(ICrdtTransaction store, string key) => KeyRecord.Load(store, key).Value;

    /// <summary>The priority of a key's value; 0 without one.</summary>
    public static ulong GetPriority(ICrdtTransaction store, string key) => KeyRecord.Load(store, key).Priority;

    /// <summary>Returns whether a merged node removes or replaces an addition of a key that has not arrived.</summary>
    public static bool HasUnmatchedTombstone(ICrdtTransaction store, string key) =>
        KeyRecord.Load(store, key).GetEntries().Any(static entry => entry.Value is null);

    /// <summary>All keys with a value, ascending by their bytes.</summary>
    public static IEnumerable<KeyValuePair<string, byte[]>> All(ICrdtTransaction store)
    {
        foreach (var (key, bytes) in store.Scan(CrdtKeys.KeyRecords.ToArray()))
            if (KeyRecord.Parse(store, key, bytes).Value is { } value)
                yield return new(System.Text.Encoding.UTF8.GetString(key.AsSpan(1)), value);
    }

    /// <summary>Writes the collected changes as one node, merges it, and broadcasts it as the only head, or the head it belongs to.</summary>
    /// <returns>The node.</returns>
    public BlockId Commit(ICrdtTransaction transaction, DeltaBuilder builder, CrdtOutput output)
    {
        var node = new DagNode { Links = [.. _heads.Keys], Delta = BuildDelta(transaction, builder) };
        var bytes = node.Encode();
        var id = BlockId.FromBlock(bytes);
        BlockHistory.Add(transaction, id, node.Delta.Priority, bytes);

        // Another replica may have made the very same node of the same heads (both removed the same key), and a walk of ours may wait
        // for it: then it is a part of that walk, and the walk's root is the head.
        var root = _missing.GetValueOrDefault(id, id);
        Merge(transaction, id, node, root, root == id ? node.Delta.Priority : _roots[root].Height, output);
        output.Broadcast.Add(root);
        return id;
    }

    /// <summary>Handles heads of another replica: fetches unknown ones, and requests missing ancestors of known ones again.</summary>
    public void HeadsReceived(ICrdtTransaction store, IReadOnlyList<BlockId> received, CrdtOutput output)
    {
        var fresh = _heads.Count == 0;
        foreach (var head in received)
        {
            _seenInBroadcasts.Add(head);
            if (IsMerged(store, head))
            {
                if (_roots.TryGetValue(head, out var root)) output.Fetches.AddRange(root.Missing);
                continue;
            }
            if (_missing.ContainsKey(head) || _announced.Contains(head))
            {
                output.Fetches.Add(head);
                continue;
            }
            _announced.Add(head);
            if (fresh) _adoptable.Add(head);
            output.Fetches.Add(head);
        }
    }

    /// <summary>Handles a fetched block. Blocks that are not needed or were merged already are ignored.</summary>
    /// <exception cref="CrdtFormatException">The bytes are not a valid node, or not the requested one.</exception>
    public void BlockArrived(ICrdtTransaction transaction, BlockId id, ReadOnlyMemory<byte> bytes, CrdtOutput output)
    {
        var isMissing = _missing.TryGetValue(id, out var root);
        if (!isMissing && !_announced.Contains(id)) return;
        if (BlockId.FromBlock(bytes.Span) != id) throw new CrdtFormatException($"the bytes are not those of block {id}");
        var node = DagNode.Parse(bytes);
        var isMerged = IsMerged(transaction, new NodeRef(id, node.Delta.Stamp));
        if (_announced.Remove(id) && !isMissing)
        {
            root = id;
            if (_adoptable.Remove(id) && !isMerged) SetHead(transaction, id, node.Delta.Priority);
        }
        _adoptable.Remove(id);
        var height = root == id ? node.Delta.Priority : _roots[root].Height;
        if (isMerged)
        {
            // A broadcast, or a link of an older replica, has named a deleted block without its stamp.
            if (isMissing) Walk(transaction, new NodeRef(id), [], root, height, output);
            return;
        }
        BlockHistory.Add(transaction, id, node.Delta.Priority, bytes.Span);
        Merge(transaction, id, node, root, height, output);
    }

    /// <summary>A block could not be had from anyone. It stays wanted; the store is marked dirty when a walk had already begun.</summary>
    public void BlockUnavailable(ICrdtTransaction transaction, BlockId id)
    {
        _announced.Remove(id);
        _adoptable.Remove(id);
        if (!_missing.ContainsKey(id)) return;
        MarkDirty(transaction);
    }

    /// <summary>Requests all missing blocks again.</summary>
    public void RetryMissing(CrdtOutput output)
    {
        output.Fetches.AddRange(_missing.Keys);
        output.Fetches.AddRange(_announced);
    }

    /// <summary>Marks the store for a repair.</summary>
    public void MarkDirty(ICrdtTransaction transaction)
    {
        IsDirty = true;
        transaction.Put(CrdtKeys.Dirty, []);
    }

    /// <summary>Removes the dirty mark.</summary>
    public void MarkClean(ICrdtTransaction transaction)
    {
        IsDirty = false;
        transaction.Delete(CrdtKeys.Dirty);
    }

    /// <summary>
    /// Broadcasts those of <see cref="HeadsToBroadcast"/> that no broadcast has contained since the last call. Call it every rebroadcast interval.
    /// </summary>
    public void Rebroadcast(CrdtOutput output)
    {
        foreach (var head in HeadsToBroadcast)
            if (!_seenInBroadcasts.Contains(head)) output.Broadcast.Add(head);
        _seenInBroadcasts.Clear();
    }

    internal ulong GetHeight(BlockId tip) => _heads.TryGetValue(tip, out var height) ? height : _roots[tip].Height;

    private void Merge(ICrdtTransaction transaction, BlockId id, DagNode node, BlockId root, ulong height, CrdtOutput output)
    {
        KeyValueSet.Merge(transaction, id, node.Delta, output);
        var merged = new NodeRef(id, node.Delta.Stamp);
        SeenSet.Add(transaction, merged);
        _minHeight = Math.Min(_minHeight, node.Delta.Priority);
        output.Merged.Add(id);
        Walk(transaction, merged, [.. node.Links.Select((link, i) => new NodeRef(link, node.Delta.GetLinkStamp(i)))], root, height, output);
    }

    /// <summary>Continues the walk of a root with the links of a merged node.</summary>
    private void Walk(ICrdtTransaction transaction, NodeRef node, NodeRef[] links, BlockId root, ulong height, CrdtOutput output)
    {
        var id = node.Id;
        if (_missing.Remove(id)) transaction.Delete(CrdtKeys.MissingBlock(id));
        if (_roots.TryGetValue(root, out var record)) record.Missing.Remove(id);

        var attached = links.Length == 0;
        foreach (var target in links)
        {
            var link = target.Id;
            var merged = _heads.ContainsKey(link) || IsMerged(transaction, target);
            if (_roots.TryGetValue(link, out var other) && !other.HasParent)
            {
                other.HasParent = true;
                transaction.Put(CrdtKeys.Root(link), other.Encode());
            }
            if (_heads.Remove(link))
            {
                transaction.Delete(CrdtKeys.Head(link));
                attached = true;
            }
            if (merged || _missing.ContainsKey(link))
            {
                // The first link may have come from an older replica, without the stamp by which others know a deleted node.
                if (!merged && target.Stamp.IsDefined) new MissingLink(target, node).Write(transaction, _missing[link]);
                attached = true;
                continue;
            }
            if (record is null)
            {
                record = new PendingRoot { Height = height };
                _roots.Add(root, record);
                transaction.Put(CrdtKeys.Root(root), record.Encode());
            }
            AddMissing(transaction, new MissingLink(target, node), root, output);
        }
        if (attached && record is not { HasParent: true }) SetHead(transaction, root, height);
        if (record is { Missing.Count: 0 })
        {
            _roots.Remove(root);
            transaction.Delete(CrdtKeys.Root(root));
        }
        if (IsDirty && _missing.Count == 0) MarkClean(transaction);
    }

    private void AddMissing(ICrdtTransaction transaction, MissingLink link, BlockId root, CrdtOutput output)
    {
        _roots[root].Missing.Add(link.Node.Id);
        _missing.Add(link.Node.Id, root);
        link.Write(transaction, root);
        output.Fetches.Add(link.Node.Id);
    }

    private void SetHead(ICrdtTransaction transaction, BlockId id, ulong height)
    {
        _heads[id] = height;
        PutHead(transaction, id, height);
    }

    internal static void PutHead(ICrdtTransaction transaction, BlockId id, ulong height)
    {
        Span<byte> value = stackalloc byte[8];
        BinaryPrimitives.WriteUInt64LittleEndian(value, height);
        transaction.Put(CrdtKeys.Head(id), value);
    }
}
