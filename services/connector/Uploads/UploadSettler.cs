using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;
using Retries;

namespace Cluster.Connector.Uploads;

/// <summary>Asks the senders of uploads for their reports, until each upload is settled. Thread-safe.</summary>
internal sealed class UploadSettler(
    UnsettledUploads unsettled, UploadJournal journal, IPinsetReader pinset, TimeProvider timeProvider, ILogger logger)
{
    private static readonly Backoff Intervals = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(10));
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<ByteString, Task<bool>> _requests = [];
    private int _receiving;

    /// <summary>
    /// Counts an upload that begins to store blocks, or with -1 one that ends. It is unsettled only from its declaration on.
    /// </summary>
    public void CountReceiving(int change) => Interlocked.Add(ref _receiving, change);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        for (var interval = Intervals.First; ; interval = Intervals.Next(interval))
        {
            var delay = unsettled.Prune() ? Timeout.InfiniteTimeSpan : interval;
            await unsettled.Added.WhenSet.WaitAsync(delay, timeProvider, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // One report serves all uploads that end meanwhile.
            await Task.Delay(Intervals.First, timeProvider, cancellationToken);
            interval = unsettled.Added.TryReset() ? Intervals.First : interval;
            await SettleAsync(unsettled.GetAll(), cancellationToken);
        }
    }

    /// <summary>Tries to settle the uploads of some CIDs at once, and then begins their check.</summary>
    public async Task<BeginCheckResponse> BeginCheckAsync(BeginCheckRequest request, CancellationToken cancellationToken)
    {
        // This is read first, so that an upload which ends meanwhile is found among the unsettled ones.
        var isReceiving = Volatile.Read(ref _receiving) > 0;
        var cids = request.Cids.Select(static cid => cid.ToCid()).ToList();
        var unreported = await SettleAsync(cids.Count > 0 ? cids.SelectMany(unsettled.Get) : unsettled.GetAll(), cancellationToken);

        // A request that was running already says nothing about the uploads that have arrived since it began.
        if (cids.Count == 0 && unreported.Count == 0)
            unreported = await SettleAsync(unsettled.GetAll(), cancellationToken);
        var left = cids.Count > 0
            ? cids.SelectMany(cid => unsettled.Get(cid).Take(1), static (cid, upload) => upload with { Root = cid })
            : unreported.Where(upload => !upload.IsLost || unreported.TrueForAll(static each => each.IsLost));
        var response = new BeginCheckResponse();
        response.OpenUploads = cids.Count == 0
            && (isReceiving || unsettled.GetAll().Exists(upload => !unreported.Exists(silent => silent.Sender == upload.Sender)));
        response.Unsettled.Add(left.Select(static upload =>
            new BeginCheckResponse.Types.Upload { Cid = upload.Root.ToByteString(), Sender = upload.Sender, IsLost = upload.IsLost }));
        response.Ticket = unsettled.BeginCheck(cids);
        return response;
    }

    /// <summary>Waits only briefly. The request to a slow sender goes on until its own deadline, and later callers share it.</summary>
    /// <returns>One upload of each sender that has not reported.</returns>
    private async Task<List<UnsettledUpload>> SettleAsync(IEnumerable<UnsettledUpload> uploads, CancellationToken cancellationToken)
    {
        var requests = uploads.DistinctBy(static upload => upload.Sender).ToDictionary(upload => upload, upload => Request(upload.Sender));
        Task all = Task.WhenAll(requests.Values);
        await all.WaitAsync(ReportTimeout, timeProvider, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (all.IsFaulted)
            await all;
        return [.. requests.Keys.Where(upload => !requests[upload].IsCompletedSuccessfully || !requests[upload].Result)];

        Task<bool> Request(ByteString sender)
        {
            lock (_lock)
                return _requests.GetValueOrDefault(sender) is { IsCompleted: false } task ? task : _requests[sender] = TryAskAsync(sender);
        }
    }

    private async Task<bool> TryAskAsync(ByteString sender)
    {
        // A report says nothing about the uploads that arrive after its request.
        var uploads = unsettled.GetAll().FindAll(upload => upload.Sender == sender);
        try
        {
            if (sender.IsEmpty)
            {
                await SettleByRecordsAsync(uploads);
                return true;
            }

            var awaited = uploads.FindAll(static upload => !upload.IsLost);
            var hasReported = awaited.Count == 0 || await TrySettleByReportAsync(sender, awaited);
            return await TryRecoverAsync(sender) && hasReported;
        }
        catch (RpcException error)
        {
            ConnectorLog.NotAnswered(logger, "consensus", error.Status.Detail);
            return false;
        }
    }

    /// <returns>False if other members must report in the place of the sender.</returns>
    private async Task<bool> TrySettleByReportAsync(ByteString sender, List<UnsettledUpload> uploads)
    {
        var marks = uploads.Select(static upload => upload.Mark).OfType<PinsetMark>()
            .OrderByDescending(static mark => mark.Sequence).DistinctBy(static mark => (mark.Epoch, mark.Run));
        var report = await pinset.SettleAsync(new() { Peer = sender, Marks = { marks } }, CancellationToken.None);
        var open = report.UploadIds.ToHashSet();

        // Any of the open uploads may have arrived before the start.
        foreach (var unknown in uploads.Where(static upload => upload.Id is null))
        {
            foreach (var id in open)
                unsettled.Add(unknown with { Id = id });
        }

        var ended = uploads.FindAll(upload => upload.Id is null || !open.Contains(upload.Id));
        if (ended.Count == 0)
            return true;

        // The awaited members are added first, so that no check finds an upload settled in between.
        foreach (var member in report.AwaitedMembers)
        {
            ConnectorLog.AwaitingMember(logger, sender.ToPeerId(), member.ToPeerId());
            ended.ForEach(upload => unsettled.Add(upload with { Sender = member, Mark = null }));
        }

        foreach (var upload in report.MayLackRecords ? ended.SelectMany(NameRoots) : [])
        {
            if (upload.Kind != UploadKind.Piece)
                unsettled.Add(upload with { IsLost = true });
        }

        unsettled.Settle(ended);
        return report.AwaitedMembers.Count == 0;
    }

    /// <summary>After a crash only the journal tells which uploads a sender may have made. Later ones have entries of their own.</summary>
    private List<UnsettledUpload> NameRoots(UnsettledUpload upload) => upload.Root.IsDefined ? [upload] :
    [
        .. from entry in journal.GetAll()
           where entry is { Root.IsDefined: true, IsAbandoned: false, Pinning: not UploadPinning.Candidates }
           where !unsettled.Get(entry.Root).Any(static other => other is { Root.IsDefined: true, Mark: not null, IsLost: false })
           select upload with { Root = entry.Root, ArrivalUnixMillis = entry.Since.ToUnixTimeMilliseconds(), Kind = entry.Kind },
    ];

    /// <summary>Has the lost uploads of a sender pinned, once no other peer can bring their records.</summary>
    /// <returns>False if any of them is left.</returns>
    private async Task<bool> TryRecoverAsync(ByteString sender)
    {
        var lost = unsettled.GetAll().FindAll(upload => upload.IsLost && upload.Sender == sender);

        // A member that was to report in the place of the sender may have left too. The pin is then named after the sender.
        var due = lost.FindAll(upload => unsettled.Get(upload.Root)
            .All(other => other.IsLost && (upload.Mark is not null || other.Mark is null)));
        var left = lost.Count;
        foreach (var chunk in due.Chunk(CopyLimits.MaxCids))
        {
            var request = new RecoverUploadsRequest { Sender = sender, Uploads = { chunk.Select(static upload => upload.ToMessage()) } };
            var kept = await pinset.RecoverAsync(request, CancellationToken.None);
            var pinned = Array.FindAll(chunk, upload => !kept.Contains(upload.Root));
            unsettled.Settle(pinned);
            left -= pinned.Length;
        }

        return left == 0;
    }

    /// <summary>Older peers do not report, so any record that allocates the content here has to do.</summary>
    private async Task SettleByRecordsAsync(List<UnsettledUpload> uploads)
    {
        foreach (var upload in uploads)
        {
            if (timeProvider.GetElapsedTime(upload.ReceivedAt) >= UploadPinSweeper.RecordDelay
                || await pinset.GetAsync(upload.Root, CancellationToken.None) is { IsLocal: true })
            {
                unsettled.Settle([upload]);
            }
        }
    }
}
