using System.Collections;
using System.Runtime.CompilerServices;
using Ipld;

namespace Cluster.Backup;

/// <summary>The counts of a finished restore. All but the last two count pins.</summary>
public sealed record RestoreSummary(long Restored, long Present, long Skipped, long Pending, long Failed, long FailedRecords, long Bytes);

/// <summary>The extent of a restore, and its callbacks.</summary>
public sealed record RestoreRequest
{
    /// <summary>The pins to restore, without users, sites and denials; empty for everything.</summary>
    public IReadOnlyList<Cid> Named { get; init; } = [];

    /// <summary>Whether only to report what would be restored. That changes nothing, and reads no leaves.</summary>
    public bool IsDryRun { get; init; }

    /// <summary>Receives the result for each record that belongs to no pin.</summary>
    public Action<ItemResult> ReportRecord { get; init; } = static _ => { };

    /// <summary>Is called between the two passes, unless the cluster lacks nothing.</summary>
    public Func<Task> BeginAsync { get; init; } = static () => Task.CompletedTask;
}

/// <summary>
/// Restores a backup in two passes. The first only asks the cluster what it lacks, so that nothing is written to a cluster that is too
/// small, and a repeated restore sends only the rest. Named pins are scrubbed before and after they are sent, because the cluster
/// counts a damaged copy as good until it has hashed it.
/// </summary>
public sealed class BackupRestorer
{
    /// <summary>Forgetting sent blocks only sends some of them twice, and keeps the memory bounded.</summary>
    private const int MaxSent = 100_000;

    /// <summary>A version that fails may cost <c>pin_timeout</c>. After so many in a row, all pins are sent whole.</summary>
    private const int MaxFailedVersions = 3;

    private readonly BackupContext _context;
    private readonly IRestoreTarget _target;
    private readonly BlockReader _blocks;
    private readonly RestoreRequest _request;
    private readonly SentContent _sent;
    private readonly BitArray _needed = new(0);

    /// <summary>The last check of each named pin that has blocks of its own.</summary>
    private readonly Dictionary<Cid, CopyCheck> _checks = [];
    private RestoreSummary _summary = new(0, 0, 0, 0, 0, 0, 0);
    private long _total;
    private long _done;
    private long _bytes;
    private int _failedVersions;
    private bool _lacksRecords;
    private bool _hasBrokenShard;

    private BackupRestorer(BackupContext context, IRestoreTarget target, BlockReader blocks, RestoreRequest request)
    {
        _context = context;
        _target = target;
        _blocks = blocks;
        _request = request;
        _sent = new(blocks);
    }

    /// <summary>Restores a backup. The work can be cancelled and repeated.</summary>
    /// <exception cref="BackupException">The backup is unreadable, or the cluster has too few peers. Nothing was written.</exception>
    public static async Task<RestoreSummary> RunAsync(
        BackupContext context, StoredBackup backup, IRestoreTarget target, RestoreRequest request, CancellationToken cancellationToken)
    {
        var named = request.Named;
        if (backup.Manifest.Partial)
            context.Warn($"the backup {backup.Id} is partial, so it may lack pins that the cluster had.");
        using var blocks = new BlockReader(context);
        var selected = named.Count == 0 ? null : await PinSelection.ResolveAsync(context.Store, backup, named, blocks, cancellationToken);
        var restorer = new BackupRestorer(context, target, blocks, request);
        if (selected is not null && !request.IsDryRun)
        {
            await foreach (var item in ReadItems().Where(static item => item.Entry is { IsNewPin: true, IsSharded: false }))
                restorer._checks[item.Entry.Cid] = await target.CheckCopiesAsync(item.Entry.Cid, isRestored: false, cancellationToken);
        }

        await foreach (var batch in RestoreBatches.SplitAsync(ReadItems(), cancellationToken))
            await restorer.ValidateAsync(batch, cancellationToken);

        if (restorer._total > 0 || restorer._lacksRecords)
            await request.BeginAsync();
        var needed = ReadItems().Where(item => item.Entry.IsRecord || restorer._needed[item.Number]);
        await foreach (var batch in RestoreBatches.SplitAsync(needed, cancellationToken))
        {
            if (batch[0].Entry.IsRecord)
                await restorer.RestoreRecordsAsync(batch, cancellationToken);
            else
                await restorer.RestorePinsAsync(batch, cancellationToken);
        }

        return restorer._summary with { Bytes = request.IsDryRun ? blocks.NeededBytes : restorer._bytes };

        IAsyncEnumerable<RestoreItem> ReadItems() => RestoreBatches.ReadAsync(context.Store, backup.Manifest, selected, cancellationToken);
    }

    /// <summary>Restores only the denials. A restore of some pins needs all of them, because a denied file can be in any pin.</summary>
    public static Task<List<ItemResult>> RestoreDenialsAsync(
        BackupContext context, StoredBackup backup, IRestoreTarget target, bool isDryRun, CancellationToken cancellationToken) =>
        SendRecordsAsync(context, backup, target, static entry => entry.IsDenial, isDryRun, cancellationToken);

    /// <summary>Returns the names of the saved users that the cluster has, and not merely users of the same names.</summary>
    public static async Task<IEnumerable<string>> FindPresentUsersAsync(
        BackupContext context, StoredBackup backup, IRestoreTarget target, CancellationToken cancellationToken) =>
        from result in await SendRecordsAsync(context, backup, target, static entry => entry.IsUser, isDryRun: true, cancellationToken)
        where result.Outcome == ItemOutcome.Present
        select result.Name;

    private static async Task<List<ItemResult>> SendRecordsAsync(
        BackupContext context, StoredBackup backup, IRestoreTarget target, Predicate<PinsetEntry> isSent, bool isDryRun,
        CancellationToken cancellationToken)
    {
        var records = RestoreBatches.ReadAsync(context.Store, backup.Manifest, null, cancellationToken)
            .TakeWhile(static item => item.Entry.IsRecord)
            .Where(item => isSent(item.Entry));
        var results = new List<ItemResult>();
        await foreach (var batch in RestoreBatches.SplitAsync(records, cancellationToken))
            results.AddRange(await target.RestoreRecordsAsync(Join(batch), isDryRun, cancellationToken));
        return results;
    }

    private static byte[] Join(List<RestoreItem> records) => [.. records.SelectMany(static record => record.Lines)];

    private static IEnumerable<(T Item, ItemResult Result)> Pair<T>(List<T> items, IReadOnlyList<ItemResult> results) =>
        items.Count == results.Count
            ? items.Zip(results)
            : throw new BackupException($"the peer has sent {results.Count} results for {items.Count} entries. Try another with --host");

    private async Task ValidateAsync(List<RestoreItem> batch, CancellationToken cancellationToken)
    {
        if (_needed.Length <= batch[^1].Number)
            _needed.Length = 2 * (batch[^1].Number + 1);
        var starts = batch.Select(static PinPart (item) => new PinPart.Start(item.Lines));
        var results = batch[0].Entry.IsRecord
            ? await _target.RestoreRecordsAsync(Join(batch), validateOnly: true, cancellationToken)
            : await _target.RestorePinsAsync(starts.ToAsyncEnumerable(), validateOnly: true, cancellationToken);
        foreach (var (item, result) in Pair(batch, results))
        {
            if (result.Outcome == ItemOutcome.TooFewPeers)
            {
                var what = item.Entry.IsRecord ? $"the {result.Kind} {result.Name}" : item.Entry.Cid.ToString();
                throw new BackupException(
                    $"the cluster has too few peers for {what}: {result.Reason.TrimEnd('.')}. Nothing was restored. "
                    + "Add peers, or ask for fewer copies with --rmin and --rmax");
            }

            if (item.Entry.IsRecord)
            {
                _lacksRecords |= result.Outcome == ItemOutcome.Restored;
            }
            else if (result.Outcome == ItemOutcome.Restored)
            {
                _needed[item.Number] = true;
                _total++;
            }
            else
            {
                Count(item, result);
            }
        }

        _context.ReportProgress(new(BackupStage.ReadingPinset, _total));
    }

    private async Task RestoreRecordsAsync(List<RestoreItem> batch, CancellationToken cancellationToken)
    {
        foreach (var (_, result) in Pair(batch, await _target.RestoreRecordsAsync(Join(batch), _request.IsDryRun, cancellationToken)))
        {
            if (result.Outcome is ItemOutcome.Failed or ItemOutcome.TooFewPeers)
                _summary = _summary with { FailedRecords = _summary.FailedRecords + 1 };
            _request.ReportRecord(result);
        }
    }

    private async Task RestorePinsAsync(List<RestoreItem> batch, CancellationToken cancellationToken)
    {
        var pins = new List<SentPin>();
        foreach (var item in batch)
        {
            var fault = await _blocks.FindFaultAsync(item.Entry.Content, cancellationToken);
            if (fault is null && item.Entry.IsSharded && _hasBrokenShard
                && await FindLostAsync(item.Entry.Reference, cancellationToken).AnyAsync(cancellationToken))
            {
                fault = "one of its shards is damaged in the backup";
            }

            if (fault is not null && item.Unsaved?.Kind == ProblemKind.Removed)
            {
                Count(item, new(ItemOutcome.Skipped, "it was removed while the backup ran"));
                _done++;
            }
            else
            {
                pins.Add(new(item) { Fault = fault });
            }
        }

        // A version relies on the pins before it, so it begins a new call.
        var call = new List<SentPin>();
        foreach (var pin in pins)
        {
            if (MayShareBlocks(pin))
                pin.Outline = await _sent.ReadOutlineAsync(pin.Item.Entry, cancellationToken);
            if (_sent.FindBase(pin.Outline).IsDefined)
            {
                await SendAsync(call, cancellationToken);
                call = [];
                pin.Base = MayShareBlocks(pin) ? _sent.FindBase(pin.Outline) : default;
            }

            call.Add(pin);
            if (pin.Outline is not null)
                _sent.Add(pin.Outline, pin.Item.Entry);
        }

        await SendAsync(call, cancellationToken);
    }

    /// <summary>A named pin may have a damaged copy, which only its bytes can heal.</summary>
    private bool MayShareBlocks(SentPin pin) =>
        pin.Fault is null && _request is { IsDryRun: false, Named.Count: 0 } && _failedVersions < MaxFailedVersions;

    private async Task SendAsync(List<SentPin> pins, CancellationToken cancellationToken)
    {
        if (pins.Count == 0)
            return;
        var results = _request.IsDryRun
            ? pins.ConvertAll(static _ => new ItemResult(ItemOutcome.Restored))
            : await _target.RestorePinsAsync(ReadPartsAsync(pins, cancellationToken), validateOnly: false, cancellationToken);
        foreach (var (pin, first) in Pair(pins, results))
        {
            var result = pin.Base.IsDefined ? await CompleteVersionAsync(pin, first, cancellationToken) : first;
            var item = pin.Item;
            var fault = pin.Fault;
            var isKept = result.Outcome is ItemOutcome.Restored or ItemOutcome.Present;
            if (pin.Outline is not null && (fault is not null || !isKept))
                _sent.Clear();
            _hasBrokenShard |= fault is not null && item.Entry.Type == Model.PinType.Shard;
            if (fault is null && isKept && _checks.ContainsKey(item.Entry.Cid))
                _checks[item.Entry.Cid] = await _target.CheckCopiesAsync(item.Entry.Cid, isRestored: true, cancellationToken);

            // The claims of a pin without content come back too, because the IPFS network or another backup may have its blocks.
            // If they are present, the cluster has asked for the pin because it has no copy, and it still has none.
            if (fault is null || !isKept)
                Count(item, result);
            else if (item.Unsaved is { Kind: ProblemKind.Pending } pending)
                Report(pending);
            else
                await ReportLossAsync(item.Entry, fault, cancellationToken);
        }
    }

    /// <summary>Sends all blocks of a version, unless the cluster has completed it from its base or does not need it.</summary>
    private async Task<ItemResult> CompleteVersionAsync(SentPin pin, ItemResult first, CancellationToken cancellationToken)
    {
        var isOpen = first is { Outcome: ItemOutcome.Failed } or { Outcome: ItemOutcome.Restored, IsCompleted: false };
        _failedVersions = isOpen ? _failedVersions + 1 : 0;
        if (!isOpen)
            return first;
        pin.Base = default;
        _done = _done - 1;
        var results = await _target.RestorePinsAsync(ReadPartsAsync([pin], cancellationToken), validateOnly: false, cancellationToken);
        var second = Pair([pin], results).Single().Result;

        // The first attempt has written the claims, and a holder has found the rest by now.
        return second.Outcome == ItemOutcome.Present ? first with { Outcome = ItemOutcome.Restored } : second;
    }

    private IAsyncEnumerable<(Cid Cid, string Path)> FindLostAsync(Cid root, CancellationToken cancellationToken) =>
        new LostFiles(_blocks, readsAll: false).FindAsync(root, cancellationToken);

    private async Task ReportLossAsync(PinsetEntry pin, string fault, CancellationToken cancellationToken)
    {
        Report(new(pin.Cid, ProblemKind.Failed, $"{fault}, so its pin gets only the blocks that can be read"));
        await foreach (var (_, path) in FindLostAsync(pin.Cid, cancellationToken).Where(static lost => lost.Path.Length > 0))
            _context.ReportLostFile(pin.Cid, path);
    }

    /// <summary>Returns every needed block that can be read, and notes the fault of a pin that turns out to have others.</summary>
    private async IAsyncEnumerable<PinPart> ReadPartsAsync(List<SentPin> pins, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (var pin in pins)
        {
            var item = pin.Item;
            var open = new Stack<(Cid Cid, double Share)>();
            var sent = new HashSet<Cid>();
            var fraction = 0.0;
            yield return new PinPart.Start(item.Lines) { Base = pin.Base };
            if (!item.Entry.IsSharded)
                open.Push((item.Entry.Cid, 1));
            while (open.TryPop(out var next))
            {
                var (cid, share) = next;
                if (sent.Count == MaxSent)
                    sent.Clear();

                // A pin without any block would count as a pin by CID, so the root is always sent.
                var isKnown = pin.Outline is not null && !_sent.TryMark(cid) && pin.Base.IsDefined && cid != item.Entry.Cid;
                if (isKnown || !sent.Add(cid))
                {
                    fraction += share;
                    continue;
                }

                var inline = Block.GetInline(cid);
                if ((inline ?? await _blocks.ReadAsync(cid, cancellationToken)) is not { } block)
                {
                    pin.Fault ??= $"the block {cid} is damaged or archived in the backup";
                    continue;
                }

                var isLeaf = !item.Entry.Content.IsRecursive || !block.HasLinks;
                foreach (var link in isLeaf ? [] : block.Divide(share).Reverse())
                    open.Push(link);
                fraction += isLeaf ? share : 0;
                if (inline is null)
                    yield return new PinPart.Content(cid, block.Data);
                _bytes += block.Data.Length;
                _context.ReportProgress(new(BackupStage.WalkingPins, _done + Math.Min(fraction, 1), _total, _bytes));
            }

            _context.ReportProgress(new(BackupStage.WalkingPins, ++_done, _total, _bytes));
        }
    }

    /// <summary>Turns a success into a failure if a copy is still damaged, and reports what else the check has found.</summary>
    private ItemResult ApplyCheck(Cid pin, ItemResult result)
    {
        if (result.Outcome is not (ItemOutcome.Restored or ItemOutcome.Present) || !_checks.TryGetValue(pin, out var check))
            return result;
        if (check.Damage is not null)
            return new(ItemOutcome.Failed, $"a copy is still damaged on {check.Damage}");
        if (check.Doubt is not null)
            _context.Warn($"a copy of {pin} was not checked ({check.Doubt}). Run \"scrub {pin}\" later.");
        if (check.HasHealed && result.Outcome == ItemOutcome.Present)
            _context.Warn($"a copy of {pin} was damaged, and the cluster has healed it without the backup.");
        return result;
    }

    private void Count(RestoreItem item, ItemResult result)
    {
        result = ApplyCheck(item.Entry.Cid, result);
        var weight = item.Entry.IsRepeated ? 0 : 1;
        switch (result.Outcome)
        {
            case ItemOutcome.Restored:
                _summary = _summary with { Restored = _summary.Restored + weight };
                if (result.Reason.Length > 0)
                    _context.Warn($"{item.Entry.Cid}: {result.Reason}");
                break;
            case ItemOutcome.Present:
                _summary = _summary with { Present = _summary.Present + weight };
                break;
            case not ItemOutcome.NotSelected:
                var kind = result.Outcome == ItemOutcome.Skipped ? ProblemKind.Skipped : ProblemKind.Failed;
                Report(new(item.Entry.Cid, kind, result.Reason));
                break;
        }
    }

    private void Report(PinProblem problem)
    {
        _summary = problem.Kind switch
        {
            ProblemKind.Skipped => _summary with { Skipped = _summary.Skipped + 1 },
            ProblemKind.Pending => _summary with { Pending = _summary.Pending + 1 },
            _ => _summary with { Failed = _summary.Failed + 1 },
        };
        _context.ReportProblem(problem);
    }

    private sealed class SentPin(RestoreItem item)
    {
        public RestoreItem Item => item;

        /// <summary>What is wrong with its content in the backup; null if nothing is known.</summary>
        public string? Fault { get; set; }

        /// <summary>Set if other pins may leave out its blocks.</summary>
        public DagOutline? Outline { get; set; }

        /// <summary>Defined if it leaves out the blocks that were sent before.</summary>
        public Cid Base { get; set; }
    }
}
