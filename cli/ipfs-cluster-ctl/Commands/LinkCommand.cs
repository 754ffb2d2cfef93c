using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.RestClient;
using Cluster.Web.Routing;

namespace Cluster.Ctl.Commands;

/// <summary><c>link</c>, which prints a signed link. Only the URL goes to standard output, so that a script can use it.</summary>
internal static class LinkCommand
{
    // The search reads every directory, and a note is not worth a long wait.
    private static readonly TimeSpan SearchTimeout = TimeSpan.FromSeconds(5);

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
            Option.Boolean("List every directory, even one with an index.html, as rclone and wget need", "files"),
        ],
        Action = CtlContext.Command(RunAsync),
    };

    private static async Task RunAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var argument = ApiCommand.GetArgument(invocation, "one CID or name, with or without a path");
        var (cid, path, name) = await CidArgument.FindAsync(invocation, argument, cancellationToken);

        // The peer dates the files by the version that a name selects, but it takes every name for one of the caller's own.
        var sendsName = name.Length > 0 && !invocation.IsGiven("owner");
        var request = new CreateLinkRequest
        {
            Cid = sendsName ? argument : cid.ToString(),
            Path = sendsName ? "" : path,
            Ttl = ApiCommand.GetDuration(invocation, "expire-in"),
            Name = invocation.Text("name"),
            Files = invocation.Boolean("files"),
        };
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
        if (!request.Files && link.Path.EndsWith('/') && await WarnOfIndexAsync(context, $"{cid}", path, cancellationToken) is { } hidden)
            await invocation.NoteAsync($"{hidden} the files beside it from readers and mirrors. To list them, add --files");
    }

    private static async Task<string?> WarnOfIndexAsync(CtlContext context, string cid, string path, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(SearchTimeout);
        var search = new ListDirectoryRequest { Cid = cid, Path = path, Recursive = true, Filter = SiteRouter.IndexName };
        try
        {
            var page = await context.Client.CallStreamAsync<ContentEntry>(search, limit.Token)
                .FirstOrDefaultAsync(static entry => entry is { Name: SiteRouter.IndexName, Type: not EntryType.Directory }, limit.Token);
            return page is null ? null : $"{TerminalText.Escape($"{page.Directory}/{page.Name}".TrimStart('/'))} hides";
        }
        catch (Exception error) when (
            error is ClusterApiException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return $"not all directories could be searched. If one has an {SiteRouter.IndexName}, that page hides";
        }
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
