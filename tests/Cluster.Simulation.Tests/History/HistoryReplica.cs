using Cluster.Pinset.CrdtStore;
using Crdt;
using Crdt.States;
using Crdt.Tests;

namespace Cluster.Simulation.Tests.History;

/// <summary>A replica that deletes history, beside a twin that gets every node which the replica knows of and keeps it.</summary>
internal sealed class HistoryReplica(Dictionary<BlockId, byte[]> allBlocks, BrokenHistoryRule broken)
{
    private const int PageBytes = 120;

    private MerkleCrdt? _core;
    private MerkleCrdt? _twinCore;

    public MemoryStore Set { get; private init; } = new();

    public MemoryStore Twin { get; private init; } = new();

    public MerkleCrdt Core => _core ??= MerkleCrdt.Open(Set);

    public MerkleCrdt TwinCore => _twinCore ??= MerkleCrdt.Open(Twin);

    /// <summary>The nodes that it has merged, one by one or with a state.</summary>
    public HashSet<BlockId> Known { get; private init; } = [];

    public Dictionary<string, byte[]> Pins { get; private init; } = [];

    /// <summary>Whether it knows neither stamps nor states.</summary>
    public bool IsOld => Core.Writer == Guid.Empty;

    /// <summary>Returns a replica that is opened on a copy of the store.</summary>
    public HistoryReplica Copy(Guid writer) => new(allBlocks, broken)
    {
        Set = Set.Copy(),
        Twin = Twin.Copy(),
        Known = [.. Known],
        Pins = new(Pins),
        Core = { Writer = writer },
    };

    public void Write(bool replaces, Action<AutomaticWrites, DagNodeWriter> write) => Transact(output =>
    {
        var nodes = new DagNodeWriter(Core, Set, output);
        write(new AutomaticWrites(Set) { ReplacesAdditions = replaces }, nodes);
        nodes.Flush();
        foreach (var id in nodes.Written)
        {
            Assert.True(MerkleCrdt.TryGetBlock(Set, id, out var block));
            allBlocks[id] = block!;
        }
    });

    public void Fetch(HistoryReplica other, int maxNodes) => Transact(output =>
    {
        Core.HeadsReceived(Set, [.. other.Core.HeadsToBroadcast], output);
        Core.RetryMissing(output);
        for (var i = 0; i < output.Fetches.Count && output.Merged.Count < maxNodes; i++)
        {
            if (MerkleCrdt.TryGetBlock(other.Set, output.Fetches[i], out var block))
                Core.BlockArrived(Set, output.Fetches[i], block, output);
            else
                Core.BlockUnavailable(Set, output.Fetches[i]);
        }
    });

    /// <summary>Stages up to a number of pages of a state, and begins its merge if they are all.</summary>
    public void Download(HistoryReplica other, int maxPages)
    {
        if (IsOld || other.IsOld || Core.IsMergingState || other.Core.IsMergingState || other.Known.Count == 0)
            return;
        var (verifier, pages) = (new StateVerifier(), 0);
        foreach (var page in StateSource.ReadPages(other.Set, PageBytes).Take(maxPages))
        {
            if (!verifier.Accept(page))
            {
                Transact(output => Core.BeginStateMerge(Set, pages, output));
                Learn(other.Known);
            }
            else if ((broken, page[0]) is not ((BrokenHistoryRule.StatesLackTheSeenSet, 5) or (BrokenHistoryRule.StatesLackAPage, 3)))
            {
                StateMerge.Stage(Set, pages++, page);
            }
        }
    }

    public void Continue(int maxSteps)
    {
        for (var step = 0; step < maxSteps && Core.IsMergingState; step++)
        {
            Transact(output =>
            {
                Core.ContinueStateMerge(Set, output, PageBytes / 2);
                if (broken == BrokenHistoryRule.UnchangedKeysAreNotResolved)
                    output.Outranked.Clear();
            });
        }
    }

    private void Transact(Action<CrdtOutput> action)
    {
        var output = new CrdtOutput();
        action(output);
        new AutomaticWrites(Set).Resolve(output);
        foreach (var change in output.Changes)
        {
            if (change.Value is { } value)
                Pins[change.Key] = value.ToArray();
            else
                Pins.Remove(change.Key);
        }

        Learn(output.Merged);
    }

    private void Learn(IEnumerable<BlockId> nodes)
    {
        foreach (var id in nodes.Where(Known.Add))
        {
            TwinCore.HeadsReceived(Twin, [id], new CrdtOutput());
            TwinCore.BlockArrived(Twin, id, allBlocks[id], new CrdtOutput());
        }
    }
}
