using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;

namespace Cluster.Ctl.Commands;

/// <summary><c>health public</c>.</summary>
internal static class HealthPublicCommand
{
    private const string ForceSearch = "force-search";

    public static Command Command { get; } = new("public", "Show whether other IPFS nodes and browsers can fetch the content")
    {
        Description = """
            Checks for each peer, or for each holder of a pin, whether its Kubo is in the
            public DHT and reachable, how far its announcements lag, and whether it has an
            address that a browser can dial. With a CID, another peer also searches for it.
            Each finding names its cure. Exits with 1 unless the answer is yes, or the IPFS
            network is private.

            Example:
              ipfs-cluster-ctl health public CID
            """,
        Arguments = "[CID]",
        MaxArguments = 1,
        Options = [Option.Boolean("Search for the CID even with a Kubo before 0.43, which that can crash", ForceSearch)],
        Action = RunAsync,
    };

    private static async Task<int> RunAsync(Invocation invocation, CancellationToken cancellationToken)
    {
        var verdict = PublicVerdict.Unspecified;
        var print = CtlContext.Command(async (_, context, token) => verdict = await PrintAsync(invocation, context, token));
        var exitCode = await print(invocation, cancellationToken);
        return exitCode == ExitCodes.Success && verdict is not (PublicVerdict.Yes or PublicVerdict.Private) ? ExitCodes.Failure : exitCode;
    }

    private static async Task<PublicVerdict> PrintAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var request = new CheckPublicAccessRequest
        {
            Cid = invocation.Arguments is [var text] ? CidArgument.ParseContent(text).Cid.ToString() : string.Empty,
            ForceSearch = invocation.Boolean(ForceSearch),
        };
        var access = await context.Client.CallAsync<PublicAccess>(request, cancellationToken);
        await ApiCommand.PrintAsync(invocation, context, access, PublicAccessOutput.Format(access));
        return access.Verdict;
    }
}
