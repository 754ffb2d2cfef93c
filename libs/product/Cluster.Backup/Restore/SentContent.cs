using System.Collections;
using Ipld;

namespace Cluster.Backup;

/// <summary>
/// Remembers the large pins that a restore has sent, with one bit for each block, so that their other versions can leave those blocks
/// out. The cluster proves each such version by a hash, so a mistake here only costs a second attempt. Not thread-safe.
/// </summary>
internal sealed class SentContent(BlockReader blocks)
{
    // A pin with a base waits for the pins before it and for a hash, and stays on the peers of the base. A small saving is not worth that.
    private const long MinBytes = 128 << 10;
    private const double MinShare = 0.1;

    private readonly VersionFinder<PinsetEntry> _pins = new(MinShare);
    private readonly Dictionary<MarkSet, BitArray> _sent = [];

    /// <summary>Returns the outline of a pin that may have a base or become one; otherwise null.</summary>
    public async Task<DagOutline?> ReadOutlineAsync(PinsetEntry pin, CancellationToken cancellationToken)
    {
        if (pin is not { IsNewPin: true, Type: Model.PinType.Data, Content.IsRecursive: true })
            return null;
        var outline = await DagOutline.ReadAsync(pin.Cid, async cid =>
            blocks.IsUnsuspectedLeaf(cid) ? default : (await blocks.ReadAsync(cid, cancellationToken))?.Data ?? default);
        return outline.Bytes >= MinBytes ? outline : null;
    }

    /// <summary>Returns the closest version that has been added; undefined if there is none.</summary>
    public Cid FindBase(DagOutline? outline) => outline is null ? default : _pins.Find(outline)?.Cid ?? default;

    public void Add(DagOutline outline, PinsetEntry pin) => _pins.Add(outline, pin);

    /// <summary>Notes that a block is sent with all below it. Returns false if that was noted before.</summary>
    public bool TryMark(Cid block)
    {
        if (blocks.Find(block)?.Place is not var (set, position))
            return true;
        if (!_sent.TryGetValue(set, out var bits))
            _sent[set] = bits = new(checked((int)set.Capacity));
        var isNew = !bits[(int)position];
        bits[(int)position] = true;
        return isNew;
    }

    /// <summary>Forgets everything. A bit does not say which pin it stands for, so this must follow the failure of any.</summary>
    public void Clear()
    {
        _pins.Remove(static _ => true);
        _sent.Clear();
    }
}
