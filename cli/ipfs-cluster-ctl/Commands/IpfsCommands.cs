using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;
using Cluster.Model;

namespace Cluster.Ctl.Commands;

/// <summary><c>ipfs gc</c> and <c>ipfs allow-gc</c>.</summary>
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
            new("allow-gc", "Let a peer collect garbage although it has untracked blocks")
            {
                Description = """
                    A peer collects nothing if its IPFS daemon had blocks before the peer had its
                    pinset, as with a disk that has survived its machine. Such untracked blocks
                    may be the only copy of something. Run this once the peer is in its cluster and
                    all that you need is pinned. The peer keeps the blocks of listed pins, and the
                    next garbage collection deletes the others. After a first start beside an IPFS
                    daemon that you run yourself, only automatic collections need this command.

                    The peer refuses unless another peer has sent it the pinset since its start,
                    so a single peer needs --force.

                    Example:
                      ipfs-cluster-ctl ipfs allow-gc peer3

                    """,
                Options = [Option.Boolean("Rely on the peer's own pinset", "force")],
                Arguments = "<peer ID or name>",
                MaxArguments = 1,
                Action = CtlContext.Command(AllowAsync),
            },
        ],
    };

    private static async Task AllowAsync(Invocation invocation, CtlContext session, CancellationToken cancel)
    {
        var peer = await PeerNames.ResolveAsync(session, invocation.Argument(0), cancel);
        var request = new AllowCollectionRequest { Peer = $"{peer}", Force = invocation.Boolean("force") };
        var response = await session.Client.CallAsync<AllowCollectionResponse>(request, cancel);
        if (session.Json)
            await JsonOutput.WriteAsync(invocation.Output, response);
        else if (response.Offering)
            await invocation.Output.PrintAsync("The peer is still pinning the untracked blocks of listed pins; see \"health spare\".\n");
        else
            await invocation.Output.PrintAsync("The peer may collect garbage now.\n");
    }

    private static async Task CollectAsync(Invocation invocation, CtlContext session, CancellationToken cancel)
    {
        var results = (await CollectAndPrintAsync(invocation, session, cancel)).PeerMap ?? [];
        var failed = results.Select(static peer => peer.Value)
            .Count(static result => result.Error.Length > 0 || result.Keys?.Any(static key => key.Error.Length > 0) == true);
        if (failed > 0)
            throw new CommandException("collecting garbage", $"it has failed on {HumanReadable.Count(failed, "peer")}");
    }

    private static async Task<GlobalRepoGc> CollectAndPrintAsync(Invocation invocation, CtlContext session, CancellationToken cancel)
    {
        var width = session.GetTableWidth(invocation);
        var before = width is null ? null : await session.CallIfSupportedAsync<ListPeersResponse>(new ListPeersRequest(), cancel);
        var collection = session.Client.CollectGarbageAsync(invocation.Boolean("local"), cancel);
        var collected = await CollectionWatch.AwaitAsync(collection, invocation.Error, session, cancel);
        if (session.Json)
        {
            await JsonOutput.WriteAsync(invocation.Output, collected, ApiJsonWriter.Write);
            return collected;
        }

        if (width is null || before is null)
        {
            await invocation.Output.PrintAsync(TextOutput.Collected(collected));
            return collected;
        }

        await Task.Delay(FiguresTtl, session.Clock, cancel);
        var after = await session.Client.CallAsync<ListPeersResponse>(new ListPeersRequest(), cancel);
        await invocation.Output.PrintAsync(PeerTables.FormatCollection(collected, before.Peers, after.Peers, width.Value));
        return collected;
    }
}
