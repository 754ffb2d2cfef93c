using Cluster.CommandLine;
using Cluster.Ctl.Output;
using Cluster.Model;

namespace Cluster.Ctl.Commands;

/// <summary><c>status</c> and <c>recover</c>.</summary>
internal static class StatusCommands
{
    private const string FilterAdvice = "Use pinned, pinning, queued, error or another one from \"status --help\", in lower case.";

    private static readonly Option Local = Option.Boolean("Leave the other peers out", "local");

    public static Command Status { get; } = new("status", "Show how far each peer is with each pin")
    {
        Description = HelpTexts.Status,
        Arguments = "[CID1] [CID2]...",
        Options = [Local, Option.Text("Statuses to show, with commas", "filter"), Folders.FolderOptions.Owner],
        Action = CtlContext.Command(async (invocation, session, cancel) =>
        {
            var local = invocation.Boolean("local");
            if (invocation.IsGiven("owner") && invocation.Arguments.Count == 0)
                throw new CommandException("parsing arguments", "--owner applies to the name of a folder, so give one");
            var cids = new List<Ipld.Cid>();
            foreach (var text in invocation.Arguments)
            {
                var (root, path, _) = await CidArgument.FindAsync(invocation, text, cancel);
                cids.Add(await CidArgument.ResolveAsync(invocation, (root, path), cancel));
            }

            if (cids.Count == 1)
            {
                await PrintAsync(invocation, session, await session.Client.StatusAsync(cids[0], local, cancel), cancel);
                return;
            }

            if (!TrackerStatuses.TryParseFilter(invocation.Text("filter"), out var filter) && cids.Count == 0)
                throw new CommandException("parsing --filter", $"\"{invocation.Text("filter")}\" is not a status. {FilterAdvice}");
            var statuses = cids.Count > 0 ? session.Client.StatusAsync(cids, local, cancel) : session.Client.StatusAllAsync(filter, local, cancel);
            await PrintAllAsync(invocation, session, statuses, "No pins to show.", cancel);
        }),
    };

    public static Command Recover { get; } = new("recover", "Retry failed pins and unpins now")
    {
        Description = HelpTexts.Recover,
        Arguments = "[CID]",
        MaxArguments = 1,
        Options = [Local],
        Action = CtlContext.Command(async (invocation, session, cancel) =>
        {
            var local = invocation.Boolean("local");
            if (invocation.Argument(0) is { Length: > 0 } text)
            {
                var cid = await CidArgument.ResolveAsync(invocation, text, cancel);
                await PrintAsync(invocation, session, await session.Client.RecoverAsync(cid, local, cancel), cancel);
                return;
            }

            await PrintAllAsync(invocation, session, session.Client.RecoverAllAsync(local, cancel), "Nothing to retry.", cancel);
        }),
    };

    public static async Task PrintAsync(Invocation invocation, CtlContext session, GlobalPinInfo status, CancellationToken cancel)
    {
        if (session.GetTableWidth(invocation) is { } width)
        {
            await new PinTables(session, invocation.Output, width).WriteStatusAsync(status, cancel);
            return;
        }

        if (session.Json)
        {
            await JsonOutput.WriteAsync(invocation.Output, status, ApiJsonWriter.Write);
            return;
        }

        await invocation.Output.PrintAsync(TextOutput.Status(status));
        await invocation.Output.FlushAsync(cancel);
    }

    private static async Task PrintAllAsync(
        Invocation invocation, CtlContext session, IAsyncEnumerable<GlobalPinInfo> statuses, string emptyText, CancellationToken cancel)
    {
        if (session.GetTableWidth(invocation) is { } width)
        {
            await new PinTables(session, invocation.Output, width).WriteStatusesAsync(statuses, emptyText, cancel);
            return;
        }

        await foreach (var status in statuses)
            await PrintAsync(invocation, session, status, cancel);
    }
}
