using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;
using Ipld;

namespace Cluster.Ctl.Commands;

/// <summary><c>sites publish</c>, <c>promote</c> and <c>rollback</c>, which add a version and wait until readers can get it.</summary>
internal static class SitePublishCommands
{
    private const int MaxUnknownAnswers = 10;

    private static readonly TimeSpan UnknownDelay = TimeSpan.FromMilliseconds(500);

    private static readonly Option NoWait = Option.Boolean("Return as soon as the version exists, and not when it is live", "no-wait");

    public static Command Publish { get; } = new("publish", "Put a directory, a CID or a CAR file online as a new version")
    {
        Description = """
            Returns when the version has its copies and its _redirects and _headers have
            been checked. Until then readers get the previous one. Content that is already
            live makes no new version.
            Names that start with a dot are left out, except for .well-known.
            Only the blocks that the last version lacks are sent.

            Examples:
              ipfs-cluster-ctl sites publish docs ./public
              ipfs-cluster-ctl sites publish --preview --message 'New prices' docs ./public
              ipfs-cluster-ctl sites publish --car build.car docs
            """,
        Arguments = "<name> [directory|CID]",
        Options =
        [
            Option.Text("Upload this CAR file, or - for standard input, and publish its root", "car"),
            Option.Boolean("Also upload names that start with a dot", "hidden", "H"),
            .. Ignoring.UploadFilter.Options,
            Option.Boolean("Serve the version only under a host of its own, for seven days", "preview"),
            Option.Text("Make it a preview with this name, such as a branch, whose host stays the same", "preview-name"),
            Option.Text("A note of up to 2,000 characters; the list of versions shows its first line", "message", "m"),
            Option.Boolean("Accept unusable lines in _redirects and _headers, and warn of them", "skip-bad-rules"),
            Uploader.Full,
            NoWait,
        ],
        Action = CtlContext.WaitingCommand(PublishAsync),
    };

    public static Command Promote { get; } = new("promote", "Make a preview live")
    {
        Description = """
            Adds a new version with the content and the message of the preview.

            Examples:
              ipfs-cluster-ctl sites promote docs
              ipfs-cluster-ctl sites promote --version 7 docs
            """,
        Arguments = "<name>",
        Options = [Option.Text("Number or name of the preview; by default the newest one", "version"), NoWait],
        Action = CtlContext.WaitingCommand(PromoteAsync),
    };

    public static Command RollBack { get; } = new("rollback", "Serve the content of an earlier version again")
    {
        Description = """
            Adds a new version with the earlier content. A second rollback goes further back,
            and only --to brings back a version that was rolled back.

            Examples:
              ipfs-cluster-ctl sites rollback docs
              ipfs-cluster-ctl sites rollback --to 7 docs
            """,
        Arguments = "<name>",
        Options = [Option.Text("Number of the version in 'sites versions'; by default the previous one", "to"), NoWait],
        Action = CtlContext.WaitingCommand(RollBackAsync),
    };

    private static async Task PublishAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var isCar = invocation.IsGiven("car");
        var (name, source) = (invocation.Arguments, isCar) switch
        {
            ([var first], true) => (first, invocation.Text("car")),
            ([var first, var second], false) => (first, second),
            _ => throw new CommandException("parsing arguments", "give the name of a site, and either a directory, a CID or --car FILE"),
        };
        var isUpload = isCar || Directory.Exists(source);
        var swapped = !isCar && (Directory.Exists(name) || CidArgument.IsContent(name))
            ? $"the name of the site comes first, as in: sites publish {UsageAdvice.Quote(source)} {UsageAdvice.Quote(name)}"
            : null;
        if (swapped is not null && !isUpload && !CidArgument.IsContent(source) && !source.AsSpan().ContainsAny('/', '\\'))
            throw new CommandException(string.Empty, $"\"{source}\" is neither a directory nor a CID, and {swapped}");
        var cid = isUpload ? default : await ResolveRootAsync(invocation, source, cancellationToken);
        Site site;
        try
        {
            site = await context.Client.CallAsync<Site>(new GetSiteRequest { Name = name }, cancellationToken);
        }
        catch (RestClient.ClusterApiException error) when (swapped is not null && error.Error.Code is 400 or 404)
        {
            await invocation.NoteAsync(swapped);
            throw;
        }

        var request = new PublishSiteRequest
        {
            Name = site.Id,
            EndUpload = isUpload,
            Preview = invocation.Boolean("preview") || invocation.IsGiven("preview-name"),
            PreviewName = invocation.Text("preview-name"),
            Message = invocation.Text("message"),
            SkipBadRules = invocation.Boolean("skip-bad-rules"),
        };

        // The peer checks the texts first, so that a refusal comes before the upload.
        if (isUpload && request.Message.Length + request.PreviewName.Length > 0)
            await context.Client.CallAsync<SiteVersion>(new PublishSiteRequest(request) { ValidateOnly = true }, cancellationToken);
        request.Cid = (isUpload ? await SiteUploader.UploadAsync(invocation, context, site, source, cancellationToken) : cid).ToString();
        var version = await context.Client.CallAsync<SiteVersion>(request, cancellationToken);
        await FinishAsync(invocation, context, site, version, cancellationToken);
    }

    private static async Task PromoteAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var site = await context.Client.CallAsync<Site>(new GetSiteRequest { Name = SiteCommands.GetName(invocation) }, cancellationToken);
        var request = new PromoteSiteRequest { Name = site.Id, Version = invocation.Text("version") };
        var version = await context.Client.CallAsync<SiteVersion>(request, cancellationToken);
        await FinishAsync(invocation, context, site, version, cancellationToken);
    }

    private static async Task RollBackAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var site = await context.Client.CallAsync<Site>(new GetSiteRequest { Name = SiteCommands.GetName(invocation) }, cancellationToken);
        var request = new RollBackSiteRequest { Name = site.Id, Version = invocation.Text("to") };
        var version = await context.Client.CallAsync<SiteVersion>(request, cancellationToken);
        await FinishAsync(invocation, context, site, version, cancellationToken);
    }

    private static Task<Cid> ResolveRootAsync(Invocation invocation, string text, CancellationToken cancellationToken)
    {
        if (File.Exists(text))
        {
            var advice = text.EndsWith(".car", StringComparison.OrdinalIgnoreCase) ? $"Use --car {text}" : "Give the directory of the site";
            throw new CommandException(string.Empty, $"{text} is a file. {advice}.");
        }

        const string Advice = "Check the path. For a stored folder, give the CID that \"folder ls\" shows.";
        return CidArgument.IsContent(text)
            ? CidArgument.ResolveAsync(invocation, text, cancellationToken)
            : throw new CommandException(string.Empty, $"\"{text}\" is neither a directory nor a CID. {Advice}");
    }

    private static async Task FinishAsync(
        Invocation invocation, CtlContext context, Site site, SiteVersion added, CancellationToken cancellationToken)
    {
        var version = invocation.Boolean("no-wait") ? added : await WaitAsync(invocation, context, site, added, cancellationToken);
        foreach (var warning in version.Warnings.Union(added.Warnings))
            await invocation.NoteAsync(warning);
        if (version.Errors.Count > 0)
        {
            await invocation.Error.PrintAsync(SiteOutput.FormatRejection(site, version));
            throw new CommandException("publishing", "correct these lines, or publish with --skip-bad-rules.", ExitCodes.PeerError);
        }

        if (version.State == SiteVersionState.Failed)
            throw new CommandException("publishing", $"version {version.Number} has failed: {version.Reason}", ExitCodes.PeerError);
        if (added.Unchanged)
            await invocation.NoteAsync($"the content is that of version {version.Number}, so no version was added");
        version.Unchanged = added.Unchanged;
        await ApiCommand.PrintAsync(invocation, context, version, SiteOutput.FormatPublication(site, version));
    }

    private static async Task<SiteVersion> WaitAsync(
        Invocation invocation, CtlContext context, Site site, SiteVersion version, CancellationToken cancellationToken)
    {
        var request = new GetSiteVersionRequest { Name = site.Id, Version = version.Id, Wait = true };
        var unknownAnswers = 0;
        while (version.State == SiteVersionState.Waiting)
        {
            var before = version.Reason;
            try
            {
                version = await context.Client.CallAsync<SiteVersion>(request, cancellationToken);
            }
            catch (RestClient.ClusterApiException error) when (error.Error.Code == 404 && ++unknownAnswers <= MaxUnknownAnswers)
            {
                // A load balancer may have chosen a peer that has not received the version yet. One that was dropped stays unknown.
                await Task.Delay(UnknownDelay, context.Clock, cancellationToken);
            }

            if (version.State == SiteVersionState.Waiting && version.Reason != before)
                await invocation.NoteAsync($"version {version.Number} is waiting with {version.Reason}");
        }

        return version;
    }
}
