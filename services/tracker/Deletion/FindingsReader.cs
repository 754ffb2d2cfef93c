using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.PublicApi;
using Cluster.Tracker.Operations;
using Cluster.Tracker.Pinset;
using Cluster.Tracker.Share;
using Cluster.Tracker.Space;
using Google.Protobuf;
using Grpc.Core;
using Ipld;

namespace Cluster.Tracker.Deletion;

/// <summary>Makes the calls of a check. The caller's token must have the deadline of the check. Thread-safe.</summary>
public sealed class FindingsReader(PinTracker tracker, SpaceUseList spaceUses, CallInvoker consensus, CallInvoker connector, LocalPeer peer)
{
    private readonly Connector.ConnectorClient _connector = new(connector);
    private readonly RoundService.RoundServiceClient _rounds = new(consensus);
    private readonly ReleaseService.ReleaseServiceClient _releases = new(consensus);
    private readonly State.StateClient _state = new(consensus);

    /// <summary>The number of peers that the last round has called.</summary>
    public uint CallsPerRound { get; private set; }

    /// <summary>The share of a volunteer; null on any other peer.</summary>
    internal ShareScheduler? Share { get; init; }

    /// <summary>Takes a ticket, and then collects the findings for copies that are all moved, or all removed or narrowed.</summary>
    public async Task<Findings> CheckAsync(Cid[] cids, bool areMoved, CancellationToken cancellationToken)
    {
        var request = new BeginCheckRequest { Cids = { ToBytes(cids) } };
        var uploads = await _connector.BeginCheckAsync(request, cancellationToken: cancellationToken);
        var findings = await AskPeersAsync(cids, areMoved ? cids : [], needsRound: !areMoved, cancellationToken);
        return findings with
        {
            Ticket = uploads.Ticket.Memory,
            Unsettled = uploads.Unsettled.DistinctBy(static upload => upload.Cid).ToDictionary(
                static upload => upload.Cid.ToCid(),
                static upload => Obstacle.OfUpload(upload.Sender.IsEmpty ? "" : ApiFields.FormatPeer(upload.Sender), upload.IsLost)),
        };
    }

    /// <summary>Makes a round or requests confirmations, and reads the records afterwards.</summary>
    public async Task<Findings> AskPeersAsync(Cid[] cids, Cid[] moved, bool needsRound, CancellationToken cancellationToken)
    {
        var round = needsRound ? await MakeRoundAsync(cancellationToken) : null;
        var confirmations = await ConfirmAsync(moved, cancellationToken);
        var records = await ReadRecordsAsync(cids, cancellationToken);
        Cid[] choosable = [.. records.Values.Where(static record => record.IsChoosable).Select(static record => record.Cid)];
        return new(records)
        {
            Round = round,
            Confirmations = confirmations,
            Displacements = Share is null ? [] : await Share.DescribeAsync(choosable, cancellationToken),
            Awaited = cids.Where(cid => !records.ContainsKey(cid) && Share?.IsAwaited(cid) == true).ToHashSet(),
            IsDiskFull = !tracker.DiskSpaceAvailable.IsCompleted,
        };
    }

    /// <summary>Reads records, and waits until the tracker has handled all changes up to then, because they may void the check.</summary>
    public async Task<Dictionary<Cid, PinsetEntry>> ReadRecordsAsync(Cid[] cids, CancellationToken cancellationToken)
    {
        Dictionary<Cid, PinsetEntry> records = [];
        while (cids.Length > 0)
        {
            var page = await _state.GetAsync(new() { Cids = { ToBytes(cids) }, Paged = true }, cancellationToken: cancellationToken);
            await tracker.Sequence.WaitAsync(page.Sequence, cancellationToken);
            foreach (var entry in page.Pins.Select(pin => pin.ToPinsetEntry(pin.Cid.ToCid(), peer.Id.Span, tracker.IsVolunteer)))
                records[entry.Cid] = entry;
            cids = cids[^(int)page.Remaining..];
        }

        return records;
    }

    private static IEnumerable<ByteString> ToBytes(Cid[] cids) => cids.Select(static cid => cid.ToByteString());

    private async Task<Round> MakeRoundAsync(CancellationToken cancellationToken)
    {
        var round = await _rounds.MakeRoundAsync(new(), cancellationToken: cancellationToken);
        CallsPerRound = round.Calls;
        var missing = round.Missing.Select(
            static member => new MissingMember(ApiFields.FormatPeer(member.Peer), TimeSpan.FromSeconds(member.SilentSeconds)));
        return spaceUses.ContinueSilences(new([.. missing], round.HasMajority));
    }

    private async Task<Dictionary<Cid, string?>> ConfirmAsync(Cid[] cids, CancellationToken cancellationToken)
    {
        if (cids.Length == 0 || !tracker.Settings.CopyBeforeRelease)
            return cids.ToDictionary(static cid => cid, static _ => (string?)null);
        var response = await _releases.CheckReleasesAsync(new() { Cids = { ToBytes(cids) } }, cancellationToken: cancellationToken);
        return cids.Zip(response.Confirmations, (cid, answer) => (cid, MayRelease(cid, answer) ? null : answer.Reason)).ToDictionary();
    }

    /// <summary>No holder confirms a pin that only followers still list. It goes when it would have gone as removed content.</summary>
    private bool MayRelease(Cid cid, Confirmation answer) => answer.Confirmed
        || (answer.HasRemovedSeconds && tracker.Settings.IsAfterGrace(answer.RemovedSeconds)
            && tracker.Read(core => !core.Deletions.IsNeededByUpdate(cid)));
}
