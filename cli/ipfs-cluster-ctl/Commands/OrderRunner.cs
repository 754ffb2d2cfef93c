using System.Text.Json;
using Cluster.CommandLine;
using Cluster.Ctl.Output;
using Cluster.RestClient;

namespace Cluster.Ctl.Commands;

/// <summary>Gives an order, follows it and prints its report. The work is the cluster's, and goes on without this program.</summary>
internal sealed class OrderRunner(Invocation invocation, CtlContext context)
{
    private const string Operation = "moving copies";

    private static readonly TimeSpan MinPollInterval = TimeSpan.FromMilliseconds(500);

    private long _totalPins;
    private long _totalBytes;

    /// <summary>Gives an order, and with <c>--wait</c> follows it to its end.</summary>
    /// <param name="target">Its route.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <param name="staysInForce">Whether the order outlasts its work, so that its end means that it was cancelled.</param>
    public async Task StartAsync(string target, CancellationToken cancellationToken, bool staysInForce = false)
    {
        await SendAsync("POST", target, cancellationToken);
        var waits = invocation.Boolean("wait");
        JsonElement report;
        using (var bar = ProgressBar.Create(invocation, context))
        {
            while (true)
            {
                (report, var delay) = await PollAsync(target, bar, cancellationToken);
                if (!waits || report.GetFlag("settled") || (!report.GetFlag("ordered") && (staysInForce || !IsInTransit(report))))
                    break;
                await Task.Delay(delay, context.Clock, cancellationToken);
            }
        }

        await PrintAsync(report, (json, names) => MoveOutput.FormatReport(json, names, listsAll: false), cancellationToken);
        if (waits && report.GetNumber("blocked") is > 0 and var blocked)
            throw new CommandException(Operation, $"{blocked} pins are blocked");
        if (waits && (!report.GetFlag("settled") || (staysInForce && !report.GetFlag("ordered"))))
            throw new CommandException(Operation, "the order was cancelled, or has ended with work left; give it again");
    }

    /// <summary>Prints the work that is left of an order, or that it would cause.</summary>
    public async Task ShowAsync(string target, CancellationToken cancellationToken) => await PrintAsync(
        await GetAsync(target, cancellationToken),
        (json, names) => MoveOutput.FormatReport(json, names, listsAll: true),
        cancellationToken);

    /// <summary>Sets or removes an order, and prints those in force.</summary>
    public async Task ChangeAsync(string method, string target, CancellationToken cancellationToken)
    {
        await SendAsync(method, target, cancellationToken);
        await ListAsync(cancellationToken);
    }

    public async Task ListAsync(CancellationToken cancellationToken) =>
        await PrintAsync(await GetAsync("/orders", cancellationToken), MoveOutput.FormatOrders, cancellationToken);

    /// <summary>Shows the progress of an order while another request runs.</summary>
    public async Task ShowProgressAsync(string target, Task request, CancellationToken cancellationToken)
    {
        using var bar = ProgressBar.Create(invocation, context);
        var delay = MinPollInterval * 4;
        try
        {
            while (await Task.WhenAny(request, Task.Delay(delay, context.Clock, cancellationToken)) != request)
                (_, delay) = await PollAsync(target, bar, cancellationToken);
        }
        catch (ClusterApiException)
        {
            // The peer is older or has removed itself. The request reports its own result.
        }
    }

    private static bool IsInTransit(JsonElement report) => report.GetNumber("fetching") + report.GetNumber("confirming") > 0;

    /// <returns>The report, and a delay that keeps the reports of a large pinset from occupying the peer.</returns>
    private async Task<(JsonElement Report, TimeSpan Delay)> PollAsync(string target, ProgressBar bar, CancellationToken cancellationToken)
    {
        var started = context.Clock.GetTimestamp();
        var report = await GetAsync(target, cancellationToken);
        var (pins, bytes) = (MoveOutput.Stages.Sum(stage => report.GetNumber(stage)), report.GetNumber("bytes"));
        (_totalPins, _totalBytes) = (Math.Max(_totalPins, pins), Math.Max(_totalBytes, bytes));
        bar.Report(_totalPins - pins, _totalPins, _totalBytes - bytes, _totalBytes);
        return (report, MinPollInterval + (context.Clock.GetElapsedTime(started) * 4));
    }

    private Task<bool> SendAsync(string method, string target, CancellationToken cancellationToken) =>
        context.Client.ReadAsync(method, target, static _ => true, cancellationToken);

    private Task<JsonElement> GetAsync(string target, CancellationToken cancellationToken) =>
        context.Client.ReadAsync("GET", target, static json => json.Clone(), cancellationToken);

    private async Task PrintAsync(
        JsonElement json, Func<JsonElement, Func<string, string>, string> format, CancellationToken cancellationToken)
    {
        if (context.Json)
            await JsonOutput.WriteAsync(invocation.Output, json);
        else
            await invocation.Output.WriteAsync(format(json, (await PeerNames.ReadAsync(context, cancellationToken)).GetName));
    }
}
