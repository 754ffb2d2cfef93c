using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.RestClient;

namespace Cluster.Ctl.Commands;

/// <summary><c>link</c>, which prints a signed link. Only the URL goes to standard output, so that a script can use it.</summary>
internal static class LinkCommand
{
    public static Command Command { get; } = new("link", "Print a link with which a person without a key can read a file or directory")
    {
        Description = """
            The link works on the content gateway of every peer, and opens nothing above its
            path. It ends early if your key is revoked or you remove the pin. A link to an
            administrator's pin also ends when an administrator adds or pins that CID again.
            Given a name, it links the version that the name means now.

            Example:
              ipfs-cluster-ctl link --expire-in 1h bafy.../report.pdf
            """,
        Arguments = "<CID|NAME[@VERSION]>[/path]",
        Options =
        [
            Option.Duration("End the link after this time; 24h by default, and a year at most", "expire-in"),
            Option.Text("The file name under which the reader saves a whole pin", "name"),
            Folders.FolderOptions.Owner,
        ],
        Action = CtlContext.Command(RunAsync),
    };

    private static async Task RunAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var argument = ApiCommand.GetArgument(invocation, "one CID or name, with or without a path");
        var (cid, path, _) = await CidArgument.FindAsync(invocation, argument, cancellationToken);
        var request = new CreateLinkRequest { Cid = cid.ToString(), Path = path, Ttl = ApiCommand.GetDuration(invocation, "expire-in") };
        request.Name = invocation.Text("name");
        var link = await context.Client.CallAsync<Link>(request, cancellationToken);
        await ApiCommand.PrintAsync(invocation, context, link, TerminalText.Escape(link.Url.Length > 0 ? link.Url : link.Path) + "\n");
        var reason = link.EndsWithPin ? ", because its pin expires then" : "";
        await invocation.NoteAsync(FormattableString.Invariant($"the link works until {link.ExpireTime.ToDateTime():s}Z{reason}"));
        if (!Uri.TryCreate(link.Url, UriKind.Absolute, out var url))
            await invocation.NoteAsync("this peer has no content gateway for pins, so put the address of another one before this path");
        else if (url.IsLoopback)
            await invocation.NoteAsync("this address works only on the peer's machine; see api.content.listen_multiaddress and public_url");
        if (link.GatewayOpen)
            await invocation.NoteAsync("the gateway is open, so the CID alone would do. To require links, set api.content.access to keys");
        if (await WarnOfNetworkAsync(context, cancellationToken) is { } warning)
            await invocation.NoteAsync(warning);
    }

    private static async Task<string?> WarnOfNetworkAsync(CtlContext context, CancellationToken cancellationToken)
    {
        const string Consequence = "anyone who has the link or the CID can fetch the content with IPFS, also after the link has ended";
        try
        {
            var network = await context.Client.CallAsync<IpfsNetwork>(new GetIpfsNetworkRequest(), cancellationToken);
            return network.IsPublic ? $"the IPFS network is public, so {Consequence}" : null;
        }
        catch (ClusterApiException)
        {
            return $"the peer cannot tell whether its IPFS network is public. If it is, {Consequence}";
        }
    }
}
