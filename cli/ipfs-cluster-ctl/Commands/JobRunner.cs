using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;
using Cluster.RestClient;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace Cluster.Ctl.Commands;

/// <summary>Starts a job, follows it and prints its report. The work is the cluster's, and goes on without this program.</summary>
internal sealed class JobRunner(Invocation invocation, CtlContext context)
{
    private const string Operation = "moving copies";

    /// <summary>A job can find a damaged copy, which blocks its pin until it is healed. That usually takes less than a second.</summary>
    private static readonly TimeSpan MinBlockedTime = TimeSpan.FromSeconds(3);

    private readonly PollPacer _pacer = new();
    private long _totalPins;
    private long _totalBytes;

    /// <summary>Starts a job, and with <c>--wait</c> follows it to its end.</summary>
    /// <param name="job">The request that starts it.</param>
    /// <param name="query">The request for its report.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task StartAsync(IMessage job, IMessage query, CancellationToken cancellationToken)
    {
        await context.Client.CallAsync<Empty>(job, cancellationToken);
        var report = await FollowAsync(query, heading: null, staysInForce: false, cancellationToken);
        ThrowIfUnfinished([report], staysInForce: false);
    }

    /// <summary>
    /// Starts the drains of all peers before it follows any, because that of a dead peer may need the majority that only the others give.
    /// </summary>
    public async Task DrainAsync(IReadOnlyList<string> peers, CancellationToken cancellationToken)
    {
        foreach (var peer in peers)
            await context.Client.CallAsync<Empty>(new StartDrainRequest { Peer = peer }, cancellationToken);
        var reports = new List<MoveReport>();
        foreach (var peer in peers)
        {
            var heading = peers.Count > 1 ? peer : null;
            reports.Add(await FollowAsync(new GetDrainRequest { Peer = peer }, heading, staysInForce: true, cancellationToken));
        }

        ThrowIfUnfinished(reports, staysInForce: true);
    }

    /// <summary>Prints the work that is left of a job, or that it would cause.</summary>
    /// <param name="query">The request for its report.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <param name="heading">The peer to name above the report, if there are several reports.</param>
    public async Task ShowAsync(IMessage query, CancellationToken cancellationToken, string? heading = null) =>
        await PrintReportAsync(await context.Client.CallAsync<MoveReport>(query, cancellationToken), heading, true, cancellationToken);

    /// <summary>Starts or cancels jobs, and prints those in force.</summary>
    public async Task ChangeAsync(IEnumerable<IMessage> changes, CancellationToken cancellationToken)
    {
        foreach (var change in changes)
            await context.Client.CallAsync<Empty>(change, cancellationToken);
        await ListAsync(cancellationToken);
    }

    public async Task ListAsync(CancellationToken cancellationToken) => await PrintAsync(
        await context.Client.CallAsync<ListJobsResponse>(new ListJobsRequest(), cancellationToken),
        MoveOutput.FormatJobs,
        cancellationToken);

    /// <summary>Shows the progress of a job while another request runs.</summary>
    public async Task ShowProgressAsync(IMessage query, Task request, CancellationToken cancellationToken)
    {
        using var bar = ProgressBar.Create(invocation, context);
        var delay = PollPacer.MinInterval * 4;
        try
        {
            while (await Task.WhenAny(request, Task.Delay(delay, context.Clock, cancellationToken)) != request)
                (_, delay) = await PollAsync(query, bar, cancellationToken);
        }
        catch (ClusterApiException)
        {
            // The peer is older or has removed itself. The request reports its own result.
        }
    }

    private static bool IsInTransit(MoveReport report) => report.Fetching + report.Confirming > 0;

    /// <summary>With <c>--wait</c>, fails unless all jobs are complete. If a job outlasts its work, its end means a cancellation.</summary>
    private void ThrowIfUnfinished(List<MoveReport> reports, bool staysInForce)
    {
        if (!invocation.Boolean("wait"))
            return;
        if (reports.Max(report => report.Blocked) is > 0 and var blocked)
        {
            var isExact = reports.Count(report => report.Blocked > 0) == 1;
            var pins = blocked == 1 ? "1 pin is" : $"{blocked} pins are";
            throw new CommandException(Operation, $"{(isExact ? "" : "at least ")}{pins} blocked");
        }

        if (reports.Exists(report => !report.Settled || (staysInForce && !report.Ordered)))
            throw new CommandException(Operation, "the job was cancelled, or has ended with work left; start it again");
    }

    /// <summary>Prints and returns the report of a job: the first one, or with <c>--wait</c> the last one.</summary>
    private async Task<MoveReport> FollowAsync(IMessage query, string? heading, bool staysInForce, CancellationToken cancellationToken)
    {
        _totalPins = 0;
        _totalBytes = 0;

        // The bar of a single pin stands still until the end, so a terminal gets the notices of a move too.
        var hasNotices = !context.Json && (!invocation.Channels.IsErrorTerminal || query is GetMoveRequest);
        var notices = hasNotices ? new WaitNotices(context.Clock) : null;
        PeerNames? names = null;
        long? blockedAt = null;
        MoveReport report;
        using (var bar = ProgressBar.Create(invocation, context))
        {
            while (true)
            {
                (report, var delay) = await PollAsync(query, bar, cancellationToken);
                blockedAt = report is { Settled: true, Blocked: > 0 } ? blockedAt ?? context.Clock.GetTimestamp() : null;
                var isFinal = blockedAt is { } since ? context.Clock.GetElapsedTime(since) >= MinBlockedTime : report.Settled;
                if (!invocation.Boolean("wait") || isFinal || (!report.Ordered && (staysInForce || !IsInTransit(report))))
                    break;
                if (notices?.IsDue(MoveOutput.FormatWait(report, static id => id)) == true)
                {
                    names ??= await PeerNames.ReadAsync(context, cancellationToken);
                    var prefix = heading is null ? string.Empty : $"{names.GetName(heading)}: ";
                    bar.Clear();
                    await invocation.Error.PrintAsync(prefix + MoveOutput.FormatWait(report, names.GetName));
                    await invocation.Error.FlushAsync(cancellationToken);
                }

                await Task.Delay(delay, context.Clock, cancellationToken);
            }
        }

        await PrintReportAsync(report, heading, listsAll: false, cancellationToken);
        return report;
    }

    private Task PrintReportAsync(MoveReport report, string? heading, bool listsAll, CancellationToken cancellationToken) => PrintAsync(
        report,
        (message, getName) => (heading is null ? "" : $"{getName(heading)}:\n") + MoveOutput.FormatReport(message, getName, listsAll),
        cancellationToken);

    /// <returns>The report, and a delay that keeps the reports of a large pinset from occupying the peer.</returns>
    private async Task<(MoveReport Report, TimeSpan Delay)> PollAsync(IMessage query, ProgressBar bar, CancellationToken cancellationToken)
    {
        var started = context.Clock.GetTimestamp();
        var answer = context.Client.CallAsync<MoveReport>(query, cancellationToken);
        var report = await SlowAnswer.WaitAsync(invocation, answer, "the peers to report their copies", bar);
        var pins = MoveOutput.CountPins(report);
        var bytes = report.RemainingBytes;
        _totalPins = Math.Max(_totalPins, pins);
        _totalBytes = Math.Max(_totalBytes, bytes);

        // The bar stands full for the release delay.
        var stage = report.Confirming > 0 ? "confirming" : report.Releasing > 0 ? "releasing"
            : report.Fetching > 0 ? "fetching" : report.Queued > 0 ? "queued" : null;
        bar.Report(_totalPins - pins, _totalPins, _totalBytes - bytes, _totalBytes, stage);
        return (report, _pacer.GetDelay(context.Clock.GetElapsedTime(started)));
    }

    private async Task PrintAsync<T>(T message, Func<T, Func<string, string>, string> format, CancellationToken cancellationToken)
        where T : IMessage
    {
        if (context.Json)
            await JsonOutput.WriteAsync(invocation.Output, message);
        else
            await invocation.Output.PrintAsync(format(message, (await PeerNames.ReadAsync(context, cancellationToken)).GetName));
    }
}
