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

    private static readonly TimeSpan MinPollInterval = TimeSpan.FromMilliseconds(500);

    private long _totalPins;
    private long _totalBytes;

    /// <summary>Starts a job, and with <c>--wait</c> follows it to its end.</summary>
    /// <param name="job">The request that starts it.</param>
    /// <param name="query">The request for its report.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <param name="staysInForce">Whether the job outlasts its work, so that its end means that it was cancelled.</param>
    public async Task StartAsync(IMessage job, IMessage query, CancellationToken cancellationToken, bool staysInForce = false)
    {
        await context.Client.CallAsync<Empty>(job, cancellationToken);
        var waits = invocation.Boolean("wait");
        MoveReport report;
        using (var bar = ProgressBar.Create(invocation, context))
        {
            while (true)
            {
                (report, var delay) = await PollAsync(query, bar, cancellationToken);
                if (!waits || report.Settled || (!report.Ordered && (staysInForce || !IsInTransit(report))))
                    break;
                await Task.Delay(delay, context.Clock, cancellationToken);
            }
        }

        await PrintAsync(report, (message, names) => MoveOutput.FormatReport(message, names, listsAll: false), cancellationToken);
        if (waits && report.Blocked is > 0 and var blocked)
            throw new CommandException(Operation, $"{blocked} pins are blocked");
        if (waits && (!report.Settled || (staysInForce && !report.Ordered)))
            throw new CommandException(Operation, "the job was cancelled, or has ended with work left; start it again");
    }

    /// <summary>Prints the work that is left of a job, or that it would cause.</summary>
    public async Task ShowAsync(IMessage query, CancellationToken cancellationToken) => await PrintAsync(
        await context.Client.CallAsync<MoveReport>(query, cancellationToken),
        (message, names) => MoveOutput.FormatReport(message, names, listsAll: true),
        cancellationToken);

    /// <summary>Starts or cancels a job, and prints those in force.</summary>
    public async Task ChangeAsync(IMessage change, CancellationToken cancellationToken)
    {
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
        var delay = MinPollInterval * 4;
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

    /// <returns>The report, and a delay that keeps the reports of a large pinset from occupying the peer.</returns>
    private async Task<(MoveReport Report, TimeSpan Delay)> PollAsync(IMessage query, ProgressBar bar, CancellationToken cancellationToken)
    {
        var started = context.Clock.GetTimestamp();
        var report = await context.Client.CallAsync<MoveReport>(query, cancellationToken);
        var (pins, bytes) = (MoveOutput.CountPins(report), report.RemainingBytes);
        (_totalPins, _totalBytes) = (Math.Max(_totalPins, pins), Math.Max(_totalBytes, bytes));

        // The bar stands full for the release delay.
        var stage = report.Confirming > 0 ? "confirming" : report.Releasing > 0 ? "releasing" : null;
        bar.Report(_totalPins - pins, _totalPins, _totalBytes - bytes, _totalBytes, stage);
        return (report, MinPollInterval + (context.Clock.GetElapsedTime(started) * 4));
    }

    private async Task PrintAsync<T>(T message, Func<T, Func<string, string>, string> format, CancellationToken cancellationToken)
        where T : IMessage
    {
        if (context.Json)
            await JsonOutput.WriteAsync(invocation.Output, message);
        else
            await invocation.Output.WriteAsync(format(message, (await PeerNames.ReadAsync(context, cancellationToken)).GetName));
    }
}
