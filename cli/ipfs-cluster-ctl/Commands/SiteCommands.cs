using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;

namespace Cluster.Ctl.Commands;

/// <summary><c>sites</c>. The commands that add versions are in <see cref="SitePublishCommands"/>.</summary>
internal static class SiteCommands
{
    private static readonly Option[] Settings =
    [
        Option.Texts("Serve the site under this host name; repeat for more", "host"),
        Option.Text("Let this user with the role pin publish, within its quota", "owner"),
        Option.Integer("Keep this many versions, from 1 to 99; a new site keeps 10", "keep"),
        Option.Integer("Copies that a version needs to be served; -1: all peers, 0: as configured", "replication-min", "rmin"),
        Option.Integer("Copies to aim for; -1: all peers, 0: as configured", "replication-max", "rmax"),
        Option.Boolean("Give the site an IPNS name; --ipns=false ends that", "ipns"),
        Option.Text("Take the versions from a name, such as /ipns/k51... or /ipns/example.org", "follow"),
        Option.Text("web serves it as static hosts do, and ipfs as IPFS gateways do; a new site has web", "style"),
        Option.Boolean("Serve the scripts and styles of replaced versions for a day; on unless --asset-fallback=false", "asset-fallback"),
    ];

    public static Command Group { get; } = new("sites", "Host web sites with versions on the content gateways")
    {
        Subcommands =
        [
            new("add", "Add a site")
            {
                Description = """
                    Every content gateway serves the site as NAME.DOMAIN, where DOMAIN is its setting
                    api.content.domain, and under each --host. 'sites publish' gives it content.

                    Example:
                      ipfs-cluster-ctl sites add --host docs.example.org --owner alice docs
                    """,
                Arguments = "<name>",
                Options = Settings,
                Action = CtlContext.Command(AddAsync),
            },
            new("set", "Change the settings of a site")
            {
                Description = """
                    Changes what is given. --host adds to the hosts that the site has. An empty
                    --owner or --follow removes that setting.

                    Example:
                      ipfs-cluster-ctl sites set --host www.example.org --keep 3 docs
                    """,
                Arguments = "<name>",
                Options = [.. Settings, Option.Texts("Stop serving the site under this host name; repeat for more", "remove-host")],
                Action = CtlContext.Command(SetAsync),
            },
            new("ls", "List the sites with the versions that readers get")
            {
                Description = "A user with the role pin sees its own sites.\n\nExample:\n  ipfs-cluster-ctl sites ls",
                Arguments = " ",
                Action = CtlContext.Command(ListAsync),
            },
            new("rm", "Remove a site with all its versions")
            {
                Description = """
                    The site goes offline, and the content of its versions is unpinned unless it has
                    other pins. On a terminal, the command asks first.

                    Example:
                      ipfs-cluster-ctl sites rm docs
                    """,
                Arguments = "<name>",
                Options = [Option.Boolean("Do not ask on a terminal", "force", "f")],
                Action = CtlContext.Command(RemoveAsync),
            },
            SitePublishCommands.Publish,
            SitePublishCommands.Promote,
            new("versions", "List the versions of a site, the newest first")
            {
                Description = "Example:\n  ipfs-cluster-ctl sites versions docs",
                Arguments = "<name>",
                Action = CtlContext.Command(ListVersionsAsync),
            },
            SitePublishCommands.RollBack,
            new("drop", "Remove a version that is not live")
            {
                Description = """
                    The cluster drops old versions by itself. Use this command to free quota at
                    once, or to cancel a version that is still waiting for its copies.

                    Example:
                      ipfs-cluster-ctl sites drop docs 7
                    """,
                Arguments = "<name> <version>",
                Action = CtlContext.Command(DropAsync),
            },
        ],
    };

    internal static string GetName(Invocation invocation) => ApiCommand.GetArgument(invocation, "the name of one site; see \"sites ls\"");

    private static async Task AddAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        if (invocation.IsGiven("keep") && invocation.Integer("keep") == 0)
            throw new CommandException("parsing keep", "a site keeps at least the served version, so give 1 or more");
        var request = new CreateSiteRequest
        {
            Name = ApiCommand.GetArgument(invocation, "a name for the site, such as docs"),
            Hosts = { invocation.GetStrings("host") },
            Owner = invocation.Text("owner"),
            Keep = invocation.Integer("keep"),
            ReplicationMin = invocation.Integer("replication-min"),
            ReplicationMax = invocation.Integer("replication-max"),
            Ipns = invocation.Boolean("ipns"),
            Follow = invocation.Text("follow"),
            Style = ParseStyle(invocation),
        };
        if (invocation.IsGiven("asset-fallback"))
            request.AssetFallback = invocation.Boolean("asset-fallback");
        await PrintAsync(invocation, context, await context.Client.CallAsync<Site>(request, cancellationToken));
    }

    private static async Task SetAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var request = new UpdateSiteRequest
        {
            Name = GetName(invocation),
            AddHosts = { invocation.GetStrings("host") },
            RemoveHosts = { invocation.GetStrings("remove-host") },
            Style = ParseStyle(invocation),
        };
        if (invocation.IsGiven("owner"))
            request.Owner = invocation.Text("owner");
        if (invocation.IsGiven("keep"))
            request.Keep = invocation.Integer("keep");
        if (invocation.IsGiven("replication-min"))
            request.ReplicationMin = invocation.Integer("replication-min");
        if (invocation.IsGiven("replication-max"))
            request.ReplicationMax = invocation.Integer("replication-max");
        if (invocation.IsGiven("ipns"))
            request.Ipns = invocation.Boolean("ipns");
        if (invocation.IsGiven("follow"))
            request.Follow = invocation.Text("follow");
        if (invocation.IsGiven("asset-fallback"))
            request.AssetFallback = invocation.Boolean("asset-fallback");
        await PrintAsync(invocation, context, await context.Client.CallAsync<Site>(request, cancellationToken));
    }

    private static async Task ListAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var list = await context.Client.CallAsync<ListSitesResponse>(new ListSitesRequest(), cancellationToken);
        await ApiCommand.PrintAsync(invocation, context, list, SiteOutput.Format(list.Sites));
    }

    private static async Task RemoveAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var request = new DeleteSiteRequest { Name = GetName(invocation) };
        if (invocation.Channels is { IsTerminal: true, IsInputTerminal: true } && !invocation.Boolean("force"))
            await ConfirmRemovalAsync(invocation, context, request.Name, cancellationToken);
        var response = await context.Client.CallAsync<DeleteSiteResponse>(request, cancellationToken);
        var text = $"Removed the site {request.Name}. Versions removed: {response.RemovedVersions}.\n";
        await ApiCommand.PrintAsync(invocation, context, response, text);
    }

    /// <exception cref="CommandException">The user has not agreed.</exception>
    private static async Task ConfirmRemovalAsync(
        Invocation invocation, CtlContext context, string name, CancellationToken cancellationToken)
    {
        var site = await context.Client.CallAsync<Site>(new GetSiteRequest { Name = name }, cancellationToken);
        if (!await ApiCommand.AskAsync(invocation, $"{SiteOutput.FormatLoss(site)}Remove the site?", cancellationToken))
            throw new CommandException(string.Empty, "the site was not removed, because the question was not answered with y.");
    }

    private static async Task ListVersionsAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var request = new ListSiteVersionsRequest { Name = GetName(invocation) };
        var list = await context.Client.CallAsync<ListSiteVersionsResponse>(request, cancellationToken);
        var text = SiteOutput.Format(list.Versions, isTerminal: context.GetTableWidth(invocation) is not null);
        await ApiCommand.PrintAsync(invocation, context, list, text);
    }

    private static async Task DropAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        if (invocation.Arguments is not [var name, var number])
            throw new CommandException("parsing arguments", "give the name of a site and the number of a version; see \"sites versions\"");
        var request = new DeleteSiteVersionRequest { Name = name, Version = number };
        var version = await context.Client.CallAsync<SiteVersion>(request, cancellationToken);
        await ApiCommand.PrintAsync(invocation, context, version, $"Removed version {version.Number} of {name}.\n");
    }

    private static SiteStyle ParseStyle(Invocation invocation) => invocation.Text("style") switch
    {
        "web" => SiteStyle.Web,
        "ipfs" => SiteStyle.Ipfs,
        _ when invocation.IsGiven("style") => throw new CommandException("parsing style", "give web or ipfs"),
        _ => SiteStyle.Unspecified,
    };

    private static async Task PrintAsync(Invocation invocation, CtlContext context, Site site)
    {
        foreach (var warning in site.Warnings)
            await invocation.NoteAsync(warning);
        await ApiCommand.PrintAsync(invocation, context, site, SiteOutput.Format([site]));
    }
}
