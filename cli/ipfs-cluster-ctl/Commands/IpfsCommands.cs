using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;
using Cluster.Model;

namespace Cluster.Ctl.Commands;

/// <summary><c>ipfs gc</c>.</summary>
internal static class IpfsCommands
{
    // All callers share the figures of the peers for a second, so an earlier request could get those from before the collection.
    private static readonly TimeSpan FiguresTtl = TimeSpan.FromMilliseconds(1100);

    public static Command Group { get; } = new("ipfs", "Act on the IPFS daemons of the peers")
    {
        Subcommands =
        [
            new("gc", "Delete the blocks that no pin needs")
            {
                Description = HelpTexts.IpfsGc,
                Options = [Option.Boolean("Leave the other peers out", "local")],
                Arguments = " ",
                MaxArguments = 0,
                Action = CtlContext.Command(CollectAsync),
            },
        ],
    };

    private static async Task CollectAsync(Invocation invocation, CtlContext session, CancellationToken cancel)
    {
        var width = session.GetTableWidth(invocation);
        var before = width is null ? null : await session.CallIfSupportedAsync<ListPeersResponse>(new ListPeersRequest(), cancel);
        var collected = await session.Client.CollectGarbageAsync(invocation.Boolean("local"), cancel);
        if (session.Json)
        {
            await JsonOutput.WriteAsync(invocation.Output, collected, ApiJsonWriter.Write);
            return;
        }

        if (width is null || before is null)
        {
            await invocation.Output.WriteAsync(TextOutput.Collected(collected));
            return;
        }

        await Task.Delay(FiguresTtl, session.Clock, cancel);
        var after = await session.Client.CallAsync<ListPeersResponse>(new ListPeersRequest(), cancel);
        await invocation.Output.WriteAsync(PeerTables.FormatCollection(collected, before.Peers, after.Peers, width.Value));
    }
}
