using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;
using Cluster.Model;

namespace Cluster.Ctl.Commands;

/// <summary><c>id</c>, <c>version</c> and <c>peers</c>.</summary>
internal static class PeerCommands
{
    public static Command Id { get; } = new("id", "Show the ID and addresses of a peer")
    {
        Description = HelpTexts.Id,
        Arguments = " ",
        MaxArguments = 0,
        Action = CtlContext.Command(async (invocation, session, cancel) =>
            await PrintAsync(invocation, session, await session.Client.IdAsync(cancel))),
    };

    public static Command VersionOfPeer { get; } = new("version", "Show the version that a peer reports")
    {
        Description = HelpTexts.Version,
        Arguments = " ",
        Action = CtlContext.Command(async (invocation, session, cancel) =>
        {
            var version = await session.Client.VersionAsync(cancel);
            if (session.GetTableWidth(invocation) is not null
                && await session.CallIfSupportedAsync<Overview>(new GetOverviewRequest { Brief = true }, cancel) is { } peer
                && peer.Release.Length > 0)
            {
                version = $"{peer.Release}, compatible with IPFS Cluster {version}";
            }

            if (!session.Json)
            {
                await invocation.Output.WriteAsync(version + "\n");
                return;
            }

            await JsonOutput.WriteAsync(invocation.Output, version, static (output, text) =>
            {
                var json = new GoJsonWriter(output);
                json.Raw("{\"version\":"u8);
                json.String(text);
                json.Raw((byte)'}');
                json.Flush();
            });
        }),
    };

    public static Command Group { get; } = new("peers", "List, drain and remove peers")
    {
        Subcommands =
        [
            new("ls", "show every peer with its state")
            {
                Description = HelpTexts.PeersList,
                Arguments = " ",
                Action = CtlContext.Command(async (invocation, session, cancel) =>
                {
                    if (session.GetTableWidth(invocation) is { } width
                        && await session.CallIfSupportedAsync<ListPeersResponse>(new ListPeersRequest(), cancel) is { } list)
                    {
                        await invocation.Output.WriteAsync(PeerTables.FormatPeers(list.Peers, GoTime.Now(session.Clock), width));
                        return;
                    }

                    await foreach (var peer in session.Client.PeersAsync(cancel))
                        await PrintAsync(invocation, session, peer);
                }),
            },
            new("rm", "take a peer out of a Raft cluster")
            {
                Description = HelpTexts.PeersRemove,
                Arguments = "<peer ID or name>",
                MaxArguments = 1,
                Options = [Option.Boolean("Remove it without a drain, even if it holds the last copy of a pin", "force")],
                Action = CtlContext.Command(PlacementCommands.RemovePeerAsync),
            },
            PlacementCommands.Drain,
            PlacementCommands.Maintenance,
            CopyCommands.OkToStop,
        ],
    };

    private static async Task PrintAsync(Invocation invocation, CtlContext session, PeerInfo peer)
    {
        if (session.Json)
        {
            await JsonOutput.WriteAsync(invocation.Output, peer, ApiJsonWriter.Write);
            return;
        }

        await invocation.Output.WriteAsync(TextOutput.Peer(peer));
        await invocation.Output.FlushAsync();
    }
}
