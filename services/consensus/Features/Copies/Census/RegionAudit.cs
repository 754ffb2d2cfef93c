using Cluster.Consensus.Allocation;
using Cluster.Pinset.Records;

namespace Cluster.Consensus.Census;

/// <summary>Compares the regions of a pin's holders with those of the cluster, for one count. Does no I/O. Not thread-safe.</summary>
internal sealed class RegionAudit
{
    private readonly PeerReport[] _located;
    private readonly PeerReport[] _receivers;
    private readonly int _regionCount;

    /// <summary>The staying holders of the current pin whose regions are known, and those regions. Both are reused for each pin.</summary>
    private readonly List<PeerReport> _holders = [];
    private readonly HashSet<string> _held = [];

    public RegionAudit(IEnumerable<PeerReport> reports)
    {
        _located = [.. reports.Where(static report => report.Region is not null)];
        _receivers = Array.FindAll(_located, static report => report is { IsCandidate: true, IsTrusted: true, IsClosed: false });
        _regionCount = _located.DistinctBy(static report => report.Region).Count();
    }

    /// <summary>Returns whether a pin is in fewer regions than its maximum of copies and the cluster allow.</summary>
    public bool HasRoomForRegion(in PinRecordView pin) =>
        TryReadHolders(pin) && _held.Count < Math.Min(pin.Replication.Maximum, _regionCount);

    /// <summary>Returns whether a rebalance could move a copy into one more region.</summary>
    /// <param name="pin">The record.</param>
    /// <param name="rule">Its placement rule; null if it has none.</param>
    public bool CouldSpread(in PinRecordView pin, PlacementRule? rule)
    {
        if (pin.HasUserAllocations || pin.HasLeavingPeers || !TryReadHolders(pin) || _held.Count == _holders.Count)
            return false;
        foreach (var receiver in _receivers)
        {
            if (!_held.Contains(receiver.Region!) && (rule is null || MayReplaceNeighbor(receiver, rule)))
                return true;
        }

        return false;
    }

    /// <summary>Returns whether a rule admits a peer in the place of one of the holders that share a region.</summary>
    private bool MayReplaceNeighbor(PeerReport receiver, PlacementRule rule) => _holders
        .Where(holder => _holders.Exists(other => other != holder && other.Region == holder.Region))
        .Any(leaving => rule.Admits(receiver.Peer, _holders.Where(holder => holder != leaving).Select(static holder => holder.Peer)));

    /// <summary>Returns false if regions do not matter for the pin, which is so for most pins of most clusters.</summary>
    private bool TryReadHolders(in PinRecordView pin)
    {
        if (_regionCount < 2 || pin.Replication.IsAllPeers)
            return false;
        _holders.Clear();
        _held.Clear();
        foreach (var peer in pin.Allocations)
        {
            foreach (var report in _located)
            {
                if (!peer.SequenceEqual(report.Peer.Bytes) || pin.IsLeaving(report.Peer))
                    continue;
                _holders.Add(report);
                _held.Add(report.Region!);
            }
        }

        return true;
    }
}
