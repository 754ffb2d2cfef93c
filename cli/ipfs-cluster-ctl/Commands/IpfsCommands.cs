using Cluster.CommandLine;
using Cluster.Ctl.Output;
using Cluster.Model;

namespace Cluster.Ctl.Commands;

/// <summary><c>ipfs gc</c>.</summary>
internal static class IpfsCommands
{
    public static Command Group { get; } = new("ipfs", "Act on the IPFS daemons of the peers")
    {
        Subcommands =
        [
            new("gc", "Delete the blocks that no pin needs")
            {
                Description = HelpTexts.IpfsGc,
                Options = [Option.Boolean("Leave the other peers out", "local")],
                Action = CtlContext.Command(async (invocation, session, cancel) =>
                {
                    var collected = await session.Client.CollectGarbageAsync(invocation.Boolean("local"), cancel);
                    if (session.Json)
                        await JsonOutput.WriteAsync(invocation.Output, collected, ApiJsonWriter.Write);
                    else
                        await invocation.Output.WriteAsync(TextOutput.Collected(collected));
                }),
            },
        ],
    };
}
