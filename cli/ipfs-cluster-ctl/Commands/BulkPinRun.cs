using Cluster.CommandLine;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;
using Cluster.Model.PinLists;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace Cluster.Ctl.Commands;

/// <summary>Sends the batches of a list, and shows progress and each item's result. Disposing of it prints the sum.</summary>
internal sealed class BulkPinRun(Invocation invocation, CtlContext context, int total, bool isRemoval) : IAsyncDisposable
{
    private const int MaxNotedPins = 5;

    private readonly List<ExistingPin> _firstWeakened = [];
    private readonly ProgressBar _bar = ProgressBar.Create(invocation, context);
    private readonly SortedDictionary<string, int> _losses = new(StringComparer.Ordinal);
    private readonly List<OtherParties> _remaining = [];
    private List<PinListItem>? _awaited = !isRemoval && invocation.Boolean("wait") ? [] : null;
    private long? _waitStarted;
    private int _done;
    private int _absent;
    private int _failed;
    private int _late;
    private int _keptHigher;
    private int _weakened;
    private bool _hasOwner;

    /// <summary>Returns a wait for the time that is left of <c>--wait-timeout</c>; null without <c>--wait</c>.</summary>
    public static PinWait? CreateWait(Invocation invocation, TimeSpan elapsed)
    {
        // --timeout also ends the request that waits, so the peer has to respond a little earlier.
        var timeout = invocation.IsGiven("wait-timeout")
            ? invocation.Duration("wait-timeout").ToTimeSpan()
            : WaitTimeout.GetGlobal(invocation) * 0.8 ?? TimeSpan.Zero;
        var left = timeout > TimeSpan.Zero ? timeout - elapsed : TimeSpan.MaxValue;
        return !invocation.Boolean("wait") ? null : new()
        {
            Copies = Math.Max(0, invocation.Integer("wait-limit")),
            Timeout = TimeSpan.FromTicks(Math.Clamp(left.Ticks, 0, TimeSpan.TicksPerDay)).ToDuration(),
        };
    }

    /// <summary>Returns whether an item was written, and only its wait has run out.</summary>
    public static bool IsLate(PinError error) =>
        error.Status == "DEADLINE_EXCEEDED" && ErrorCauses.Parse(error.Reason) is ErrorCause.TooFewCopies or ErrorCause.CopiesRemain;

    /// <summary>Returns the wait for the next batch. The time counts from the first call.</summary>
    public PinWait? CreateWait() => CreateWait(invocation, context.Clock.GetElapsedTime(_waitStarted ??= context.Clock.GetTimestamp()));

    /// <summary>Returns the accepted pins whose results depend on a wait. Later results are final.</summary>
    public List<PinListItem> TakeAwaited() => Interlocked.Exchange(ref _awaited, null) ?? [];

    public async Task SendAsync(IEnumerable<PinListItem> items, IMessage request, CancellationToken cancellationToken)
    {
        _bar.Report(_done + _absent + _failed + (_awaited?.Count ?? 0), total);
        var response = await context.Client.CallAsync<BatchPinsResponse>(request, cancellationToken);
        _hasOwner |= request is BatchDeletePinsRequest { Owner.Length: > 0 };
        foreach (var (item, result) in items.Zip(response.Results))
        {
            foreach (var owner in result.Owners)
                _losses[owner] = _losses.GetValueOrDefault(owner) + 1;
            if (result.Remaining is { } remaining)
                _remaining.Add(remaining);
            _keptHigher += result.KeepsMoreCopies ? 1 : 0;
            if (result.Existing is { Dropped.Count: > 0 } existing && ++_weakened <= MaxNotedPins)
                _firstWeakened.Add(existing);
            if (result.Error is null && _awaited is not null)
                _awaited.Add(item with { Target = result.Cid });
            else
                await ReportAsync(item, result);
        }
    }

    public void ThrowIfFailed()
    {
        if (_late > 0 && _late == _failed)
            throw new CommandException("waiting for pin status", $"{_late} of {total} items are not complete", ExitCodes.WaitTimeout);
        if (_failed > 0)
            throw new CommandException(isRemoval ? "unpinning" : "pinning", $"{_failed} of {total} items failed", ExitCodes.PeerError);
    }

    public async ValueTask DisposeAsync()
    {
        _bar.Clear();
        _bar.Dispose();
        if (_keptHigher > 0)
        {
            await invocation.NoteAsync($"users have requested {_keptHigher} of the {total} items, so these keep more copies than you "
                + "asked for. Your options apply when their requests end.");
        }

        await PinOptionArguments.NoteExistingAsync(invocation, _firstWeakened);
        if (_weakened > MaxNotedPins)
            await invocation.NoteAsync($"{_weakened - MaxNotedPins} more items were pinned already, and have lost options that they had.");
        await OwnerOption.NoteLossAsync(invocation, _losses.Select(loss => $"{loss.Key} ({loss.Value})"));
        await OwnerOption.NoteRemainingAsync(invocation, _remaining);
        var rest = _absent == 0 ? "" : _hasOwner ? $"; {_absent} not among the owner's pins" : $"; {_absent} not in the pinset";
        if (context.Json)
            return;

        // Without a wait, the pins are only recorded. Their content may be unavailable.
        var isUnconfirmed = !isRemoval && !invocation.Boolean("wait");
        var result = isRemoval ? "Unpinned" : isUnconfirmed ? "Accepted" : "Pinned";
        await invocation.Output.WriteAsync($"{result}: {_done} of {total}{rest}\n");
        if (isUnconfirmed && _done > 0 && invocation.Channels.IsTerminal)
            await invocation.NoteAsync("the peers are fetching the content. Keep its source until \"health copies\" shows none pending.");
    }

    private async Task ReportAsync(PinListItem item, PinResult result)
    {
        if (context.Json)
            await invocation.Output.WriteAsync(ApiJson.Formatter.Format(result) + "\n");
        switch (result.Error)
        {
            case null:
                _done++;
                break;
            case { Status: "NOT_FOUND" } when isRemoval:
                _absent++;
                break;
            default:
                _failed++;
                _late += IsLate(result.Error) ? 1 : 0;
                _bar.Clear();
                await invocation.Error.WriteAsync($"line {item.Line}: {TerminalText.Escape($"{item.Target}: {result.Error.Message}")}\n");
                break;
        }
    }
}
