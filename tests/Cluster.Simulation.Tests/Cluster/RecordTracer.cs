using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Claims;
using Cluster.Pinset.CrdtStore;
using Crdt;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Adds the tracker's state and the records of each pin to a trace, whenever they have changed. No check relies on them.</summary>
internal sealed class RecordTracer(SimCluster cluster)
{
    private readonly Dictionary<(Machine, Content), string> _traced = [];

    public void TraceChanges()
    {
        if (!cluster.IsTracing)
            return;
        foreach (var machine in cluster.Machines.Where(machine => machine.Replica is not null))
        {
            foreach (var content in cluster.AllContents)
            {
                var text = Describe(machine.Replica!.State, content);
                if (machine.Process?.FindRow(content) is { } row)
                    text = $"({row.State}{(row.MayBeLost ? ", may be lost" : string.Empty)}) {text}";
                if (text != _traced.GetValueOrDefault((machine, content), string.Empty))
                    cluster.Trace($"    {machine} has for {content}: {(text.Length > 0 ? text : "nothing")}");
                _traced[(machine, content)] = text;
            }
        }
    }

    private string Describe(Pinset.PinStore state, Content content)
    {
        var parts = new List<string>();
        if (state.Find(content.Root.Cid) is { } pin)
            parts.Add($"pin {Describe(pin)}, own claim {(ClaimRule.GetOwn(pin) is { } own ? DescribeTerms(own) : "none")}");
        if (state.Requests.GetTally(content.Root.Cid).Count is > 0 and var requests)
            parts.Add($"{requests} requests");
        parts.AddRange(state.Sites.Current.Versions.Values.SelectMany(versions => versions)
            .Where(version => version.Cid == content.Root.Cid).Select(version => $"version {version.Number}"));
        if (cluster.Raft is not null)
            return string.Join("; ", parts);
        var additions = new AdditionReader(new CrdtStoreReader(state)).Read(CrdtPinEntry.FromCid(content.Root.Cid));
        parts.AddRange(additions.OrderDescending(Addition.Rank).Select(Describe));
        return string.Join("; ", parts);
    }

    private static string Describe(Addition addition)
    {
        var kind = BasedOnCodec.Read(addition.Value) is { } basedOn ? $"on {Shorten(basedOn.Id)}"
            : StrengtheningCodec.IsStrengthening(addition.Value) ? "hold"
            : "plain";
        return $"[{Shorten(addition.Node)} {kind} {(PinProtobuf.TryParse(addition.Value, out var pin, out _) ? Describe(pin!) : "?")}]";
    }

    private static string Describe(Pin pin) => string.Join(
        ' ', [DescribeTerms(pin), .. pin.Allocations!.Select(peer => pin.LeavingPeers.Contains(peer) ? $"-{peer}" : $"{peer}")]);

    private static string DescribeTerms(Pin pin) => $"{pin.Options.Replication.Minimum}/{pin.Options.Replication.Maximum}"
        + (pin.MaxDepth == 0 ? " direct" : string.Empty)
        + (pin.Options.HasExpiry ? $" until {pin.Options.ExpireAt.UnixSeconds - SimClock.Start.ToUnixTimeSeconds()}" : string.Empty)
        + (RequestedContent.IsOwned(pin) ? " requested" : RequestedContent.IsMarked(pin) ? " postponed" : string.Empty);

    private static string Shorten(BlockId node) => node.ToString()[^4..];
}
