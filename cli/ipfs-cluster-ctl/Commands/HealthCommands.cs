using Cluster.CommandLine;
using Cluster.Ctl.Output;
using Cluster.Model;

namespace Cluster.Ctl.Commands;

/// <summary><c>health graph</c>, <c>metrics</c>, <c>alerts</c> and <c>bandwidth</c>.</summary>
internal static class HealthCommands
{
    private static readonly Command Graph = new("graph", "Draw the connections of peers and IPFS daemons")
    {
        Description = HelpTexts.HealthGraph,
        Options =
        [
            Option.Text("Write to this file instead of standard output", "file", "f"),
            Option.Boolean("Also draw IPFS daemons outside the cluster", "all-ipfs-peers"),
        ],
        Action = CtlContext.Command(async (invocation, session, cancel) =>
        {
            var graph = await session.Client.GraphAsync(cancel);
            var dot = DotGraphWriter.Write(graph, invocation.Boolean("all-ipfs-peers"));
            if (invocation.Text("file") is not { Length: > 0 } file)
            {
                await invocation.Output.WriteAsync(dot);
                return;
            }

            try
            {
                await File.WriteAllTextAsync(file, dot, cancel);
            }
            catch (Exception e) when (e is DirectoryNotFoundException or FileNotFoundException)
            {
                throw new CommandException("creating output file", $"open {file}: no such file or directory");
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                throw new CommandException("creating output file", $"open {file}: {e.Message}");
            }
        }),
    };

    private static readonly Command Metrics = new("metrics", "Show a metric of each peer, such as its free capacity")
    {
        Description = HelpTexts.HealthMetrics,
        Arguments = "<metric name>",
        Action = CtlContext.Command(async (invocation, session, cancel) =>
        {
            if (invocation.Argument(0) is not { Length: > 0 } name)
            {
                var names = await session.Client.MetricNamesAsync(cancel);
                if (session.Json)
                    await JsonOutput.WriteAsync(invocation.Output, names, ApiJsonWriter.Write);
                else
                    await invocation.Output.WriteAsync(string.Concat(names.Select(n => n + "\n")));
                return;
            }

            var metrics = await session.Client.MetricsAsync(name, cancel);
            if (session.Json)
            {
                await JsonOutput.WriteAsync(invocation.Output, metrics, static (output, list) =>
                    ApiJsonWriter.WriteArray(output, list, ApiJsonWriter.Write));
                return;
            }

            var now = GoTime.Now(session.Clock);
            await invocation.Output.WriteAsync(session.GetTableWidth(invocation) is { } width
                ? PeerTables.FormatMetrics(metrics, (await PeerNames.ReadAsync(session, cancel)).GetName, now, width)
                : string.Concat(metrics.Select(metric => TextOutput.Metric(metric, now))));
        }),
    };

    private static readonly Command Alerts = new("alerts", "Show which peers stopped reporting, and when")
    {
        Description = HelpTexts.HealthAlerts,
        Action = CtlContext.Command(async (invocation, session, cancel) =>
        {
            var alerts = await session.Client.AlertsAsync(cancel);
            if (session.Json)
            {
                await JsonOutput.WriteAsync(invocation.Output, alerts, static (output, list) =>
                    ApiJsonWriter.WriteArray(output, list, ApiJsonWriter.Write));
                return;
            }

            var now = GoTime.Now(session.Clock);
            await invocation.Output.WriteAsync(session.GetTableWidth(invocation) is { } width
                ? PeerTables.FormatAlerts(alerts, (await PeerNames.ReadAsync(session, cancel)).GetName, now, width)
                : string.Concat(alerts.Select(alert => TextOutput.Alert(alert, now))));
        }),
    };

    private static readonly Command Bandwidth = new("bandwidth", "Show this peer's traffic with other peers")
    {
        Description = HelpTexts.HealthBandwidth,
        Action = CtlContext.Command(async (invocation, session, cancel) =>
        {
            var bandwidth = await session.Client.BandwidthAsync(cancel);
            if (session.Json)
                await JsonOutput.WriteAsync(invocation.Output, bandwidth, ApiJsonWriter.Write);
            else if (bandwidth is not null)
                await invocation.Output.WriteAsync(TextOutput.Bandwidth(bandwidth));
        }),
    };

    public static Command Group { get; } = new("health", "Show whether the content is safe, and check copies, connections and metrics")
    {
        Subcommands =
        [
            HealthSummaryCommand.Command, Graph, Metrics, Alerts, Bandwidth, CopyCommands.Copies, HealthSpareCommand.Command,
            HealthPublicCommand.Command,
        ],
        Action = HealthSummaryCommand.Command.Action,
    };
}
