using System.Runtime.InteropServices;
using Cluster.Contracts;
using Ipld;

namespace Cluster.Gateway.Adder;

/// <summary>
/// Finds out whether blocks that a client has made link only each other and blocks that the cluster has, in any order. Kubo would search
/// the network for a missing one when it pins. Not thread-safe.
/// </summary>
/// <param name="overflow">Takes what does not fit into memory. Without it, the result for so large a DAG is unknown.</param>
/// <param name="maxInMemory">The number of blocks that fit into memory. The default takes about 40 MB.</param>
internal sealed class DagCompleteness(BlockNoteFile? overflow = null, int maxInMemory = 1 << 20)
{
    // A note has the bytes of a received block, or one of these values. Each further source has the next lower one.
    private const int Missing = -1;
    private const int FirstSource = -2;

    /// <summary>Each block is received and linked, and some are linked several times.</summary>
    private const int MaxNotes = 3 * DeltaFormat.MaxBlocks;

    private readonly HashSet<int> _usedSources = [];

    // The bytes of a received block, 0 for one that the cluster has, and Missing for one that is only linked.
    private Dictionary<BlockKey, int> _blocks = [];
    private int _missing;
    private long _newBytes;
    private int _notes;
    private bool _needsCount;

    /// <summary>Whether there are too many blocks to tell, or one whose links cannot be read, or the file has failed.</summary>
    public bool IsUnknown { get; private set; }

    /// <summary>The reason why the file has failed; null if it has not.</summary>
    public string? FileError { get; private set; }

    /// <summary>Whether the notes are in the file. After a new note, <see cref="IsWhole"/> then reads all of it.</summary>
    public bool IsOnDisk { get; private set; }

    /// <summary>The bytes of the distinct received blocks, without those that the cluster has too.</summary>
    public long NewBytes => TryCount() ? _newBytes : 0;

    /// <summary>Adds a received block.</summary>
    public void Add(IpldBlock block)
    {
        if (IsUnknown || BlockLinks.Read(block.Cid.Codec, block.Data.Span) is not { } links)
        {
            GiveUp();
            return;
        }

        Note(block.Cid, block.Data.Length);
        foreach (var link in links)
            Require(link);
    }

    /// <summary>Notes that a block is needed.</summary>
    public void Require(Cid cid) => Note(cid, IsInlineLeaf(cid) ? 0 : Missing);

    /// <summary>Notes, after the last received block, that the cluster has a block in the source with this number.</summary>
    public void Supply(Cid cid, int source = 0) => Note(cid, FirstSource - source);

    /// <summary>Returns whether a source was the first to supply some missing block.</summary>
    public bool HasSupplied(int source) => TryCount() && _usedSources.Contains(source);

    /// <summary>Returns false only if a block was neither received, nor is linked by one that was.</summary>
    public bool MayUse(Cid cid) => IsOnDisk || _blocks.ContainsKey(BlockKey.FromCid(cid));

    /// <summary>Returns whether the roots and all that is linked are known to be received or supplied.</summary>
    public bool IsWhole(IEnumerable<Cid> roots)
    {
        foreach (var root in roots)
            Note(root, Missing);
        return TryCount() && _missing == 0;
    }

    private static bool IsInlineLeaf(Cid cid) =>
        cid.Multihash.Code == MultihashCode.Identity && BlockLinks.Read(cid.Codec, cid.Multihash.Digest) is [];

    private void Note(Cid cid, int value)
    {
        var isLimited = value >= Missing;
        if (IsUnknown || (isLimited && (IsOnDisk ? ++_notes > MaxNotes : _blocks.Count > maxInMemory && overflow is null)))
        {
            GiveUp();
            return;
        }

        try
        {
            if (!IsOnDisk && isLimited && _blocks.Count > maxInMemory)
                MoveToDisk();
            _needsCount = IsOnDisk;
            if (IsOnDisk)
                overflow!.Append(new(BlockKey.FromCid(cid), value));
            else
                Apply(new(BlockKey.FromCid(cid), value));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            GiveUp(error.Message);
        }
    }

    private void MoveToDisk()
    {
        foreach (var (key, value) in _blocks)
            overflow!.Append(new(key, value));
        (_blocks, IsOnDisk) = ([], true);
    }

    private void Apply(BlockNote note)
    {
        if (note.Value <= FirstSource && !_blocks.ContainsKey(note.Key))
            return;
        ref var value = ref CollectionsMarshal.GetValueRefOrAddDefault(_blocks, note.Key, out var isKnown);
        if (note.Value == Missing)
        {
            (value, _missing) = isKnown ? (value, _missing) : (Missing, _missing + 1);
            return;
        }

        if (value == Missing && note.Value <= FirstSource)
            _usedSources.Add(FirstSource - note.Value);
        _missing -= value == Missing ? 1 : 0;
        _newBytes += Math.Max(0, note.Value) - Math.Max(0, value);
        value = Math.Max(0, note.Value);
    }

    /// <summary>Brings the sums up to date. All notes about one block are in one part of the file, so each part is counted alone.</summary>
    private bool TryCount()
    {
        if (IsUnknown || !_needsCount)
            return !IsUnknown;
        try
        {
            (_missing, _newBytes, _needsCount) = (0, 0, false);
            for (var part = 0; part < BlockNoteFile.Parts; part++, _blocks.Clear())
                overflow!.Read(part, Apply);
        }
        catch (IOException error)
        {
            GiveUp(error.Message);
        }

        return !IsUnknown;
    }

    private void GiveUp(string? fileError = null)
    {
        if (!IsUnknown)
            (IsUnknown, FileError, _blocks) = (true, fileError, []);
    }
}
