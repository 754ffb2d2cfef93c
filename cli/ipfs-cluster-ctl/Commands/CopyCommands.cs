using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;
using Google.Protobuf;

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
            var cid = CidArgument.Parse(text);
            var pin = await context.Client.CallAsync<CountedPin>(new GetCopiesRequest { Cid = cid.ToString() }, cancellationToken);
            RequireCounts(pin.Health != PinHealth.Unspecified);
            await PrintAsync(invocation, context, pin, CopyOutput.FormatPin);
            lacking = LacksCopies(pin) ? 1 : 0;
        }
        else if (invocation.Boolean("list"))
        {
            lacking = await ListAsync(invocation, context, [], LacksCopies, cancellationToken);
        }
        else
        {
            var summary = await context.Client.CallAsync<CountCopiesResponse>(new CountCopiesRequest(), cancellationToken);
            RequireCounts(summary.Pins is not null);
            await PrintAsync(invocation, context, summary, CopyOutput.FormatSummary);
            lacking = summary.Pins!.Degraded + summary.Pins.Unavailable;
            advice = ". Add --list to see which";
        }

        if (lacking > 0)
            throw new CommandException(Counting, $"{FormatSubject(lacking)} too few good copies{advice}");
    }

    private static async Task CheckStopAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var peers = await PeerNames.ResolveAsync(context, invocation.Arguments.DefaultIfEmpty(string.Empty), cancellationToken);
        var request = new CheckStopRequest { Peers = { peers.Select(peer => peer.ToString()) } };
        long last;
        if (invocation.Boolean("list"))
        {
            last = await ListAsync(invocation, context, request.Peers, static _ => true, cancellationToken);
        }
        else
        {
            var summary = await context.Client.CallAsync<CheckStopResponse>(request, cancellationToken);
            RequireCounts(summary.Ok || summary.LastCopies > 0);
            await PrintAsync(invocation, context, summary, CopyOutput.FormatStop);
            last = summary.LastCopies;
        }

        if (last > 0)
        {
            throw new CommandException(
                Stopping, $"{FormatSubject(last)} no good copy on another peer. --list shows which, and \"peers drain\" moves them");
        }
    }

    private static string FormatSubject(long pins) => pins == 1 ? "1 pin has" : $"{pins} pins have";

    private static bool LacksCopies(CountedPin pin) => pin.Health is PinHealth.Degraded or PinHealth.Unavailable;

    // The response of another server must not pass for "nothing is missing".
    private static void RequireCounts(bool hasCounts)
    {
        if (!hasCounts)
            throw new CommandException(Counting, "the response has no counts. Check that --host names the REST API of a peer");
    }

    /// <returns>The number of listed pins that match.</returns>
    private static async Task<long> ListAsync(
        Invocation invocation,
        CtlContext context,
        IEnumerable<string> stopping,
        Func<CountedPin, bool> matches,
        CancellationToken cancellationToken)
    {
        var (count, request) = (0L, new StreamCopiesRequest { StoppingPeers = { stopping } });
        await foreach (var page in context.Client.CallStreamAsync<StreamCopiesResponse>(request, cancellationToken))
        {
            foreach (var pin in page.Pins)
                await PrintAsync(invocation, context, pin, CopyOutput.FormatPin);
            count += page.Pins.Count(matches);
        }

        return count;
    }

    private static Task PrintAsync<T>(Invocation invocation, CtlContext context, T message, Func<T, string> format)
        where T : IMessage =>
        context.Json ? JsonOutput.WriteAsync(invocation.Output, message) : invocation.Output.WriteAsync(format(message));
}
