using System.Text;
using Cluster.Model;
using Cluster.Pinset.CrdtStore;
using Crdt;

namespace Cluster.Simulation.Tests.Writes;

/// <summary>A replica whose pinset follows the resolved changes, as that of a peer does.</summary>
internal sealed class WritingReplica(BrokenWriteRule broken)
{
    private readonly SimDisk _disk = new();
    private MerkleCrdt? _core;

    public MerkleCrdt Core => _core ??= MerkleCrdt.Open(Set);

    public ICrdtTransaction Set => _disk.Seen;

    public Dictionary<string, Pin> Pins { get; } = [];

    public void Restart() => _core = null;

    /// <returns>The nodes that were written.</returns>
    public IReadOnlyList<BlockId> Write(Action<AutomaticWrites, DagNodeWriter> write) => Transact((set, output) =>
    {
        var nodes = new DagNodeWriter(Core, set, output);
        write(new AutomaticWrites(set), nodes);
        nodes.Flush();
    });

    /// <returns>The number of nodes that were written.</returns>
    public int Correct() => Write((automatic, nodes) =>
    {
        var recorded = Set.Scan(new[] { AutomaticWrites.ConflictPrefix }).Select(row => Encoding.UTF8.GetString(row.Key.AsSpan(1)));
        foreach (var key in recorded.Where(key => broken != BrokenWriteRule.NoCorrections && automatic.IsInConflict(key)))
            automatic.TryCorrect(key, Core, nodes);
    }).Count;

    /// <summary>Merges up to a number of another replica's nodes, the newest first, and returns how many.</summary>
    public int Fetch(WritingReplica other, int maxNodes) => Transact((set, output) =>
    {
        Core.HeadsReceived(set, [.. other.Core.HeadsToBroadcast], output);
        Core.RetryMissing(output);
        for (var i = 0; i < output.Fetches.Count && output.Merged.Count < maxNodes; i++)
        {
            if (MerkleCrdt.TryGetBlock(other.Set, output.Fetches[i], out var block))
                Core.BlockArrived(set, output.Fetches[i], block, output);
        }
    }).Count;

    private List<BlockId> Transact(Action<ICrdtTransaction, CrdtOutput> action)
    {
        var (set, output) = (_disk.Begin(), new CrdtOutput());
        action(set, output);
        if (broken == BrokenWriteRule.LosingAdditionsAreIgnored)
            output.Outranked.Clear();
        new AutomaticWrites(set).Resolve(output);
        set.Commit();
        foreach (var change in output.Changes)
        {
            if (change.Value is { } value)
                Pins[change.Key] = PinProtobuf.Parse(value.Span);
            else
                Pins.Remove(change.Key);
        }

        return output.Merged;
    }
}
