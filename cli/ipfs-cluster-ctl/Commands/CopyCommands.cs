using System.Text.Json;
using Cluster.CommandLine;
using Cluster.Ctl.Output;
using Cluster.RestClient;
using Ipld;

namespace Cluster.Ctl.Commands;

/// <summary><c>health copies</c> and <c>peers ok-to-stop</c>.</summary>
internal static class CopyCommands
{
    private const string Counting = "checking copies";
    private const string Stopping = "checking the stop";

    public static Command Copies { get; } = new("copies", "Count the copies of all pins, or show those of one")
    {
        Description = """

            Counts the good copies of each pin. A copy is good if it is pinned, is not
            known to be damaged, and its peer and IPFS daemon respond.

              healthy      the good copies reach the minimum (for factor -1: all peers)
              misplaced    they do, but one is being moved or all share a region
              degraded     there are fewer
              unavailable  there is none
              pending      there is none yet, and the peers are fetching

            Exits with 1 if a pin is degraded or unavailable.

            Example:
              ipfs-cluster-ctl health copies --list

            """,
        Arguments = "[CID]",
        Options = [Option.Boolean("list the pins that are not healthy", "list")],
        Action = CtlContext.Command(CountAsync),
    };

    public static Command OkToStop { get; } = new("ok-to-stop", "check that other peers have a copy of all that these peers hold")
    {
        Description = """

            Exits with 0 if every pin of the given peers has a good copy on another peer,
            and with 1 if not. This is advice and reserves nothing: name all peers that
            will be down together in one command.

            Example:
              ipfs-cluster-ctl peers ok-to-stop peer2 peer3

            """,
        Arguments = "<peer name or ID>...",
        Options = [Option.Boolean("list the pins that have no good copy elsewhere", "list")],
        Action = CtlContext.Command(CheckStopAsync),
    };

    private static async Task CountAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        if (invocation.Arguments.Count > 1)
            throw new CommandException(Counting, "give one CID, or none for all pins");
        long lacking;
        var advice = string.Empty;
        if (invocation.Arguments is [var text])
        {
            if (!Cid.TryParse(text, out var cid, out var error))
                throw new CommandException("parsing cid", error);
            var pin = await ReadAsync(context, $"/health/copies/pins/{cid}", cancellationToken);
            await PrintAsync(invocation, context, pin, CopyOutput.FormatPin);
            lacking = LacksCopies(pin) ? 1 : 0;
        }
        else if (invocation.Boolean("list"))
        {
            lacking = await ListAsync(invocation, context, string.Empty, LacksCopies, cancellationToken);
        }
        else
        {
            var summary = await ReadAsync(context, "/health/copies", cancellationToken);
            await PrintAsync(invocation, context, summary, CopyOutput.FormatSummary);
            lacking = summary.GetMember("pins").GetNumber("degraded") + summary.GetMember("pins").GetNumber("unavailable");
            advice = ". Add --list to see which";
        }

        if (lacking > 0)
            throw new CommandException(Counting, $"{FormatSubject(lacking)} too few good copies{advice}");
    }

    private static async Task CheckStopAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var peers = await PeerNames.ResolveAsync(context, invocation.Arguments.DefaultIfEmpty(string.Empty), cancellationToken);
        var query = "?stopping=" + string.Join(',', peers);
        long last;
        if (invocation.Boolean("list"))
        {
            last = await ListAsync(invocation, context, query, static _ => true, cancellationToken);
        }
        else
        {
            var summary = await ReadAsync(context, "/health/copies" + query, cancellationToken);
            await PrintAsync(invocation, context, summary, CopyOutput.FormatStop);
            last = summary.GetNumber("last_copies");
        }

        if (last > 0)
        {
            throw new CommandException(
                Stopping, $"{FormatSubject(last)} no good copy on another peer. --list shows which, and \"peers drain\" moves them");
        }
    }

    private static string FormatSubject(long pins) => pins == 1 ? "1 pin has" : $"{pins} pins have";

    private static bool LacksCopies(JsonElement pin) => pin.GetText("state") is "degraded" or "unavailable";

    private static async Task<JsonElement> ReadAsync(CtlContext context, string target, CancellationToken cancellationToken)
    {
        // The response of another server must not pass for "nothing is missing".
        var json = await context.Client.ReadAsync("GET", target, static json => json.Clone(), cancellationToken);
        return json.GetItems("peers").Any() || json.GetText("state").Length > 0
            ? json
            : throw new CommandException(Counting, "the response has no counts. Check that --host names the REST API of a peer");
    }

    /// <returns>The number of listed pins that match.</returns>
    private static async Task<long> ListAsync(
        Invocation invocation, CtlContext context, string query, Func<JsonElement, bool> matches, CancellationToken cancellationToken)
    {
        var count = 0L;
        var pins = context.Client.StreamAsync("GET", "/health/copies/pins" + query, static json => json.Clone(), cancellationToken);
        await foreach (var pin in pins)
        {
            await PrintAsync(invocation, context, pin, CopyOutput.FormatPin);
            count += matches(pin) ? 1 : 0;
        }

        return count;
    }

    private static Task PrintAsync(Invocation invocation, CtlContext context, JsonElement json, Func<JsonElement, string> format) =>
        context.Json ? JsonOutput.WriteAsync(invocation.Output, json) : invocation.Output.WriteAsync(format(json));
}
