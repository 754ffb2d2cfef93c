using Cluster.Consensus.Census;
using Cluster.Contracts;
using Cluster.Model;
using Google.Protobuf;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Placement;

/// <summary>Sums the stages of any number of pins in bounded memory. Not thread-safe.</summary>
internal sealed class MoveReportBuilder(ICopyCensus census, bool isInForce)
{
    private const int MaxListedPerStage = 100;

    private readonly V1.MoveReport _report = new() { Ordered = isInForce };
    private readonly List<(Cid Cid, int Transfers)> _sample = [];
    private long _unsizedTransfers;

    public void Add(PinCensus pin, MoveStatus status, bool isLastCopy = false)
    {
        Add(pin.Pin, status, pin.GetSize(), isLastCopy);
        if (status.Stage == MoveStage.Fetching)
            _report.Bytes -= pin.GetFetchedBytes();
    }

    public void Add(Pin pin, MoveStatus status, long size, bool isLastCopy = false)
    {
        var count = status.Stage switch
        {
            MoveStage.Queued => ++_report.Queued,
            MoveStage.Fetching => ++_report.Fetching,
            MoveStage.Confirming => ++_report.Confirming,
            MoveStage.Releasing => ++_report.Releasing,
            MoveStage.Blocked => ++_report.Blocked,
            _ => 0,
        };
        if (isLastCopy && status.Stage == MoveStage.Blocked)
            _report.BlockedLastCopies++;
        var transfers = status.Move?.Receivers.Count ?? (status.Stage == MoveStage.Fetching ? 1 : 0);
        _report.Bytes += size * transfers;
        if (size == 0 && transfers > 0)
        {
            _unsizedTransfers += transfers;
            if (_sample.Count < CopyLimits.MaxCids)
                _sample.Add((pin.Cid, transfers));
        }

        if (count is 0 or > MaxListedPerStage)
            return;
        _report.Pins.Add(new V1.MoveReport.Types.Item
        {
            Cid = pin.Cid.ToByteString(),
            Stage = status.Stage,
            From = { (status.Move?.Replaced ?? pin.LeavingPeers).Select(static peer => peer.ToByteString()) },
            To = { (status.Move?.Receivers ?? pin.GetStayingPeers()).Select(static peer => peer.ToByteString()) },
            Obstacle = status.Obstacle,
            ObstacleType = status.ObstacleType,
            ObstaclePeer = status.ObstaclePeer.ToByteString(),
        });
    }

    /// <summary>Adds a copy that the pinset may not list.</summary>
    public void AddBlocked(V1.BeginCheckResponse.Types.Upload upload) => AddBlocked(
        upload.Cid,
        upload.IsLost
            ? "the trusted peers have lost its record; pin it with \"pin add\""
            : $"an upload waits until {upload.Sender.ToOptionalPeerId()} reports; start that peer, or drain it if it is gone");

    /// <summary>Adds the uploads that the drained peer is still receiving. They have no CID yet, and count as one pin.</summary>
    public void AddOpenUploads()
    {
        _report.Fetching++;
        _report.Pins.Add(new V1.MoveReport.Types.Item { Stage = MoveStage.Fetching, Obstacle = "an upload is still open on this peer" });
    }

    /// <summary>Adds an obstacle. Its CID is empty if it may concern any pin.</summary>
    public void AddBlocked(ByteString cid, string obstacle)
    {
        _report.Blocked++;
        _report.Pins.Add(new V1.MoveReport.Types.Item { Cid = cid, Stage = MoveStage.Blocked, Obstacle = obstacle });
    }

    /// <summary>Completes the report. A census of all pins has no sizes, so they are estimated from a sample.</summary>
    /// <param name="isOpen">Whether more work may follow although no pin shows any.</param>
    /// <param name="cancellationToken">Cancels the request for sizes.</param>
    public async Task<V1.MoveReport> BuildAsync(bool isOpen, CancellationToken cancellationToken)
    {
        var pins = await census.CountAsync(_sample.Select(static each => each.Cid), cancellationToken);
        var sampled = _sample.Sum(each => (double)(pins.GetValueOrDefault(each.Cid)?.GetSize() ?? 0) * each.Transfers);
        _report.Bytes += (long)(sampled * _unsizedTransfers / Math.Max(1, _sample.Sum(static each => each.Transfers)));
        _report.Bytes = Math.Max(0, _report.Bytes);
        _report.Settled = !isOpen && _report is { Queued: 0, Fetching: 0, Confirming: 0, Releasing: 0 };
        return _report;
    }
}
