using Cluster.Consensus.Census;
using Cluster.Model;
using Cluster.Pinset.Records;
using Ipld;
using CopyState = Cluster.Contracts.V1.CopyState;
using PeerPresence = Cluster.Contracts.V1.PeerPresence;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Counting;

/// <summary>Writes, lag and faults in random order, also in the middle of counts by the product's <see cref="CopyCounter"/>.</summary>
internal sealed class CountingScenario(int seed, BrokenCountingRule broken)
{
    private readonly Random _random = new(seed);
    private readonly List<Pin> _writes = [];
    private readonly CountingPeer[] _peers = [.. Enumerable.Range(0, 4).Select(number => new CountingPeer(number, broken))];

    /// <returns>The states of pins and copies that occurred.</returns>
    public HashSet<string> Run()
    {
        HashSet<string> seen = [];
        for (var round = 0; round < 10; round++)
        {
            for (var step = 0; step < 15; step++)
                Step();
            foreach (var pin in Count(hasFaults: true))
                seen.UnionWith(pin.Copies.Select(copy => copy.State.ToString()).Append(pin.Count.Health.ToString()));
        }

        foreach (var peer in _peers)
            peer.Restore(_writes);
        if (Count(hasFaults: false).Find(pin => pin.Count.Good < pin.Count.Needed) is { } lacking)
            throw new ViolationException($"seed {seed}: {lacking.Pin.Cid} is {lacking.Count.Health} although it has its copies");
        return seen;
    }

    private void Step()
    {
        var peer = _peers[_random.Next(_peers.Length)];
        var cid = Cid.FromBytes([1, 0x55, 0, 1, (byte)_random.Next(6)]);
        Action step = _random.Next(20) switch
        {
            < 3 => () => Write(cid),
            < 8 => () => peer.Merge(_writes),
            < 16 => () => peer.Execute(isFull: _random.Next(5) == 0),
            16 => peer.Wipe,
            17 => peer.Restart,
            _ => () => peer.IsUp = _random.Next(3) > 0,
        };
        step();
    }

    private void Write(Cid cid)
    {
        var copies = _random.Next(4);
        var options = new PinOptions { Replication = copies == 0 ? ReplicationFactors.AllPeers : new(copies, copies) };
        var peers = _peers.OrderBy(_ => _random.Next()).Take(copies).Select(peer => peer.Id);
        _writes.Add(Pin.WithOptions(cid, options) with { Allocations = [.. peers] });
    }

    private List<PinCensus> Count(bool hasFaults)
    {
        var position = _writes.Count;
        var sources = _peers.ToDictionary(peer => peer.Id, peer =>
        {
            if (_random.Next(4) > 0)
                peer.Merge(_writes);
            var pages = peer.Report(position).Take(hasFaults && _random.Next(8) == 0 ? 2 : int.MaxValue);
            return (Report: new PeerReport(peer.Id), Pages: new Queue<V1.ReportCopiesResponse>(pages), Pins: peer.Pins.ToHashSet());
        });
        for (var step = 0; hasFaults && step < 3; step++)
            Step();
        foreach (var source in sources.Values)
            Read(source.Report, source.Pages);

        var counter = new CopyCounter([.. sources.Values.Select(source => source.Report)]);
        var pins = new List<PinCensus>();
        foreach (var pin in _writes.GroupBy(write => write.Cid, (_, writes) => writes.Last()).OrderBy(write => write.Cid))
        {
            while (counter.Seek(pin.Cid.Bytes) is { } report)
                Read(report, sources[report.Peer].Pages);
            var before = broken == BrokenCountingRule.NewAllocationsCount
                ? pin
                : _writes.Take(position).LastOrDefault(write => write.Cid == pin.Cid);
            var count = counter.Count(new PinRecordView(PinRecord.ToBytes(pin)), peer => before?.IsRemoteFor(peer) == false);
            var copies = counter.GetCopies();
            var real = copies.Count(copy =>
                copy.State is CopyState.Good or CopyState.Retained && sources[copy.Peer].Pins.Contains(pin.Cid));
            if (count.Good != real)
                throw new ViolationException($"seed {seed}: invariant 5: of {count.Good} counted copies of {pin.Cid}, {real} exist");
            pins.Add(new PinCensus(pin, count, copies));
        }

        return pins;
    }

    private void Read(PeerReport report, Queue<V1.ReportCopiesResponse> pages)
    {
        if (pages.TryDequeue(out var page))
            report.Add(page);
        else if (broken == BrokenCountingRule.CutReportsCount)
            report.Add(new() { Complete = true });
        else
            report.Fail(PeerPresence.Unreachable, "cut off");
    }
}
