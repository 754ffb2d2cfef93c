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

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>The time for which a stop waits without any progress.</summary>
    private static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(10);

    public static Command Copies { get; } = new("copies", "Count the copies of all pins, or show those of one")
    {
        Description = """

            Counts the good copies of each pin. A copy is good if it is pinned, is not
            known to be damaged, and its peer and IPFS daemon respond.

              healthy      the good copies reach the minimum (for factor -1: all peers)
              misplaced    they do, but one is being moved or breaks the placement rule,
                           or all share a region
              degraded     there are fewer
              unavailable  there is none
              pending      there has never been one, and the peers are fetching
              unfetched    there has never been one, and a user's fetch has failed

            Exits with 1 if a pin is degraded, unavailable or unfetched, or has the factor
            -1 and only one copy on several trusted peers. Otherwise it exits with 4 while
            a pin is pending, and with 0 when every pin has its copies.

            Example:
              ipfs-cluster-ctl health copies --list

            """,
        Arguments = "[CID]",
        Options = [Option.Boolean("list the pins that are not healthy or lack their second copy", "list")],
        Action = CtlContext.Command(CountAsync),
    };

    public static Command OkToStop { get; } = new("ok-to-stop", "check that other peers have a copy of all that these peers hold")
    {
        Description = """

            Exits with 0 if every pin of the given peers has a reliable copy on another
            peer, and with 1 if not. Copies on peers that are draining or in maintenance
            do not count. The other peers hash their copies unless they did so within a
            day, and the command waits for that. In Raft mode it exits with 2 if the
            members that stay are no majority.

            Give --erase before you erase or discard a disk. The other peers then check
            every block of their copies anew, as they do for a drain.

            This is advice and reserves nothing: name all peers that will be down together
            in one command.

            Example:
              ipfs-cluster-ctl peers ok-to-stop peer2 peer3

            """,
        Arguments = "<peer name or ID>...",
        Options =
        [
            Option.Boolean("list the pins that have no reliable copy elsewhere", "list"),
            Option.Boolean("check that the disks of these peers may be erased", "erase"),
        ],
        Action = CtlContext.Command(CheckStopAsync),
    };

    private static async Task CountAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        if (invocation.Arguments.Count > 1)
            throw new CommandException(Counting, "give one CID, or none for all pins");
        var tally = new Tally();
        var advice = string.Empty;
        if (invocation.Arguments is [var text])
        {
            var cid = await CidArgument.ResolveAsync(invocation, text, cancellationToken);
            var pin = await context.Client.CallAsync<CountedPin>(new GetCopiesRequest { Cid = cid.ToString() }, cancellationToken);
            RequireCounts(pin.Health != PinHealth.Unspecified);
            await PrintAsync(invocation, context, pin, CopyOutput.FormatPin);
            tally.Add(pin);
        }
        else if (invocation.Boolean("list"))
        {
            await ListAsync(invocation, context, [], tally.Add, cancellationToken);
        }
        else
        {
            var summary = await context.Client.CallAsync<CountCopiesResponse>(new CountCopiesRequest(), cancellationToken);
            RequireCounts(summary.Pins is not null);
            await PrintAsync(invocation, context, summary, CopyOutput.FormatSummary);
            tally.Lacking = summary.Pins!.Degraded + summary.Pins.Unavailable + summary.Pins.Unfetched + summary.Pins.LackingSecondCopy;
            tally.Pending = summary.Pins.Pending;
            advice = ". Add --list to see which";
        }

        if (tally.Lacking > 0)
            throw new CommandException(Counting, $"{FormatSubject(tally.Lacking)} too few good copies{advice}");
        if (tally.Pending > 0)
            throw new CommandException(Counting, $"{FormatSubject(tally.Pending)} no copy yet{advice}", ExitCodes.NotYet);
    }

    private static async Task CheckStopAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var peers = await PeerNames.ResolveAsync(context, invocation.Arguments.DefaultIfEmpty(string.Empty), cancellationToken);
        var request = new CheckStopRequest { Peers = { peers.Select(peer => peer.ToString()) }, Erase = invocation.Boolean("erase") };
        var summary = await WaitForVerificationAsync(invocation, context, request, cancellationToken);
        var last = summary.LastCopies;
        if (!invocation.Boolean("list"))
            await PrintAsync(invocation, context, summary, CopyOutput.FormatStop);
        else if (last > 0)
            await ListAsync(invocation, context, request.Peers, visit: null, cancellationToken);

        if (IsOnlyVerifying(summary))
            throw new CommandException(Stopping, $"{FormatSubject(last)} no verified copy on another peer yet. Repeat the command");
        if (last > 0)
        {
            var certain = FormatSubject(last - summary.Verifying);
            var advice = CopyOutput.FormatAdvice(summary) + (summary.Refusal is { } refusal ? $". Also, {refusal.Message}" : "");
            throw new CommandException(Stopping, $"{certain} no reliable copy on another peer. {advice}");
        }
    }

    /// <summary>Repeats the check as long as nothing but running verifications stands against the stop.</summary>
    private static async Task<CheckStopResponse> WaitForVerificationAsync(
        Invocation invocation, CtlContext context, CheckStopRequest request, CancellationToken cancellationToken)
    {
        var fewest = long.MaxValue;
        var hashed = 0L;
        var began = context.Clock.GetTimestamp();
        var progressAt = began;
        while (true)
        {
            if (request.Erase)
                request.Waited = new() { Seconds = (long)context.Clock.GetElapsedTime(began).TotalSeconds };
            var summary = await context.Client.CallAsync<CheckStopResponse>(request, cancellationToken);
            RequireCounts(summary.Ok || summary.LastCopies > 0);
            if (!IsOnlyVerifying(summary))
                return summary;
            if (summary.Verifying < fewest)
            {
                fewest = summary.Verifying;
                progressAt = context.Clock.GetTimestamp();
                await invocation.Error.PrintAsync($"waiting for other peers to hash their copies: {fewest} left\n");
            }

            if (summary.HashedBytes > hashed)
                progressAt = context.Clock.GetTimestamp();
            hashed = summary.HashedBytes;
            if (context.Clock.GetElapsedTime(progressAt) >= StallTimeout)
                return summary;
            await Task.Delay(PollInterval, context.Clock, cancellationToken);
        }
    }

    private static bool IsOnlyVerifying(CheckStopResponse summary) => summary.Verifying > 0 && summary.Verifying == summary.LastCopies;

    private static string FormatSubject(long pins) => pins == 1 ? "1 pin has" : $"{pins} pins have";

    // The response of another server must not pass for "nothing is missing".
    private static void RequireCounts(bool hasCounts)
    {
        if (!hasCounts)
            throw new CommandException(Counting, "the response has no counts. Check that --host names the REST API of a peer");
    }

    private static async Task ListAsync(
        Invocation invocation,
        CtlContext context,
        IEnumerable<string> stopping,
        Action<CountedPin>? visit,
        CancellationToken cancellationToken)
    {
        var request = new StreamCopiesRequest { StoppingPeers = { stopping } };
        await foreach (var page in context.Client.CallStreamAsync<StreamCopiesResponse>(request, cancellationToken))
        {
            foreach (var pin in page.Pins)
            {
                await PrintAsync(invocation, context, pin, CopyOutput.FormatPin);
                visit?.Invoke(pin);
            }
        }
    }

    private static Task PrintAsync<T>(Invocation invocation, CtlContext context, T message, Func<T, string> format)
        where T : IMessage =>
        context.Json ? JsonOutput.WriteAsync(invocation.Output, message) : invocation.Output.WriteAsync(format(message));

    /// <summary>The pins that decide the exit code.</summary>
    private sealed class Tally
    {
        public long Lacking { get; set; }

        public long Pending { get; set; }

        public void Add(CountedPin pin)
        {
            if (pin.Health == PinHealth.Pending)
                Pending++;
            else if (pin.LacksSecondCopy || pin.Health is not (PinHealth.Healthy or PinHealth.Misplaced))
                Lacking++;
        }
    }
}
