using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;
using Ipld;

namespace Cluster.Ctl.Commands;

/// <summary><c>deny add</c>, <c>ls</c> and <c>rm</c>.</summary>
internal static class DenyCommands
{
    public static Command Group { get; } = new("deny", "Take content down from the content gateways")
    {
        Subcommands =
        [
            new("add", "Stop serving a CID, and refuse new pins of it")
            {
                Description = """
                    All content gateways answer with status 410 for the CID, also where it is a
                    file within another pin. Existing pins stay, and the command names them.
                    You can also give the ETag with which a gateway has sent the file.

                    Example:
                      ipfs-cluster-ctl deny add --reason 'ticket 17' CID
                    """,
                Arguments = "<CID>",
                Options = [Option.Text("Note for administrators; readers do not see it", "reason")],
                Action = CtlContext.Command(AddAsync),
            },
            new("ls", "List the denied CIDs")
            {
                Description = "Example:\n  ipfs-cluster-ctl deny ls",
                Arguments = " ",
                Action = CtlContext.Command(ListAsync),
            },
            new("rm", "Allow a denied CID again")
            {
                Description = "Example:\n  ipfs-cluster-ctl deny rm CID",
                Arguments = "<CID>",
                Action = CtlContext.Command(RemoveAsync),
            },
        ],
    };

    private static async Task AddAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var denied = await GetCidAsync(invocation, cancellationToken);
        var request = new CreateDenialRequest { Cid = denied, Reason = invocation.Text("reason") };
        var response = await context.Client.CallAsync<CreateDenialResponse>(request, cancellationToken);
        string[] lines =
        [
            $"Denied {request.Cid}.",
            .. response.PinnedCids.Select(
                cid => $"It is still pinned, so IPFS serves its blocks until you run 'pin rm', 'pin purge' and 'ipfs gc' for {cid}."),
            .. response.Sites.Select(site => $"It is a version of the site {site}; see 'sites versions {site}'."),
        ];
        await ApiCommand.PrintAsync(invocation, context, response, string.Concat(lines.Select(line => TerminalText.Escape(line) + "\n")));
    }

    private static async Task ListAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var list = await context.Client.CallAsync<ListDenialsResponse>(new ListDenialsRequest(), cancellationToken);
        await ApiCommand.PrintAsync(invocation, context, list, SiteOutput.Format(list.Denials));
    }

    private static async Task RemoveAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var request = new DeleteDenialRequest { Cid = await GetCidAsync(invocation, cancellationToken) };
        var denial = await context.Client.CallAsync<Denial>(request, cancellationToken);
        await ApiCommand.PrintAsync(invocation, context, denial, $"Allowed {request.Cid} again.\n");
    }

    private static async Task<string> GetCidAsync(Invocation invocation, CancellationToken cancellationToken)
    {
        var text = ApiCommand.GetArgument(invocation, "one CID");

        // The ETag of a file is its CID, which may be followed by a dot and a description of the response.
        return !text.Contains('/') && Cid.TryParse(text.Trim('"').Split('.')[0], out var tagged, out _)
            ? tagged.ToString()
            : (await CidArgument.ResolveAsync(invocation, text, cancellationToken)).ToString();
    }
}
