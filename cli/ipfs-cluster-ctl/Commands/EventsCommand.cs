using Cluster.CommandLine;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;
using Cluster.RestClient;

namespace Cluster.Ctl.Commands;

/// <summary><c>events</c>.</summary>
internal static class EventsCommand
{
    public static Option TypeOption { get; } = Option.Texts("only these types or groups of events, such as pin.failed,peer", "type");

    public static Command Command { get; } = new("events", "Print what happens to pins, peers and jobs")
    {
        Description = """
            Prints each new event of the cluster until it is interrupted. The types are
            pin.added, pin.removed, pin.replicated, pin.failed, pin.degraded, pin.healed,
            peer.away, peer.back, peer.replaced, peer.restarted, peer.joined,
            peer.removed, peer.maintenance_started, peer.maintenance_ended, job.started,
            job.ended, site.published and site.failed, and
            request.added, request.removed and request.failed for the pins of other users.
            Administrators also get the group audit, which says who has changed users,
            keys, sites and denials.
            With --enc json each line is one event, whose id is a cursor.

            Example:
              ipfs-cluster-ctl events --type pin.failed,pin.degraded,peer
            """,
        Arguments = "[CID]",
        Options =
        [
            TypeOption,
            Option.Text("start after this event, or at the \"oldest\" that the peer keeps", "cursor"),
            Option.Integer("exit after so many events", "count"),
            Option.Integer("print so many past events instead, the newest first", "last"),
            Option.Text("with --last, only events in which the name of a pin, site, peer or user contains this", "name"),
        ],
        Action = CtlContext.Command(RunAsync),
    };

    private static Task RunAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        if (invocation.Arguments.Count > 1)
            throw new CommandException("parsing arguments", "give one CID, or none for all events");
        if (Array.Exists(["count", "last"], name => invocation.IsGiven(name) && invocation.Integer(name) <= 0))
            throw new CommandException("parsing arguments", "--count and --last take a number above 0");
        if (invocation.IsGiven("last") && (invocation.IsGiven("cursor") || invocation.IsGiven("count")))
            throw new CommandException("parsing arguments", "--last goes with neither --cursor nor --count");
        if (invocation.IsGiven("name") && !invocation.IsGiven("last"))
            throw new CommandException("parsing arguments", "--name searches past events, so it needs --last");
        return invocation.IsGiven("last")
            ? ListAsync(invocation, context, cancellationToken)
            : WatchAsync(invocation, context, cancellationToken);
    }

    /// <summary>Events name whole pins, so a link with a path means its root. The peer reports any other text as an invalid CID.</summary>
    private static string ReadCid(Invocation invocation) => invocation.Argument(0) is var text && CidArgument.IsContent(text)
        ? CidArgument.ParseContent(text).Cid.ToString()
        : text;

    private static async Task ListAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var request = new ListEventsRequest
        {
            PageSize = invocation.Integer("last"),
            Name = invocation.Text("name"),
            Types_ = { invocation.GetStrings("type") },
            Cid = ReadCid(invocation),
        };
        do
        {
            var page = await context.Client.CallAsync<ListEventsResponse>(request, cancellationToken);
            foreach (var message in page.Events)
                await PrintAsync(invocation, context, message);
            (request.PageSize, request.PageToken) = (request.PageSize - page.Events.Count, page.NextPageToken);
        }
        while (request is { PageSize: > 0, PageToken.Length: > 0 });
    }

    private static async Task WatchAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var request = new WatchEventsRequest
        {
            Cursor = invocation.Text("cursor"),
            Types_ = { invocation.GetStrings("type") },
            Cid = ReadCid(invocation),
        };
        long left = invocation.Integer("count");
        var (cursor, reason) = (string.Empty, "the peer has ended the stream");
        try
        {
            await foreach (var response in context.Client.CallStreamAsync<WatchEventsResponse>(request, cancellationToken))
            {
                foreach (var message in response.Events)
                {
                    await PrintAsync(invocation, context, message);
                    if (--left == 0)
                        return;
                }

                await invocation.Output.FlushAsync(cancellationToken);
                cursor = response.Cursor;
            }
        }
        catch (ClusterApiException error) when (cursor.Length > 0)
        {
            reason = error.Error.Message;
        }

        throw new CommandException("watching events", cursor.Length > 0 ? $"{reason}; continue with --cursor {cursor}" : reason);
    }

    private static Task PrintAsync(Invocation invocation, CtlContext context, Event message) =>
        invocation.Output.WriteAsync((context.Json ? ApiJson.Formatter.Format(message) : EventOutput.Format(message)) + "\n");
}
