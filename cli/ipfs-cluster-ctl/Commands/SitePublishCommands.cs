using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Model;
using Cluster.RestClient;
using Ipld;

namespace Cluster.Ctl.Commands;

/// <summary><c>sites publish</c> and <c>sites rollback</c>, which add a version and wait until it is live.</summary>
internal static class SitePublishCommands
{
    /// <summary>The pin of an upload ends when the version takes over. It expires only if this program is interrupted.</summary>
    private static readonly TimeSpan UploadTtl = TimeSpan.FromDays(1);

    private static readonly Option NoWait = Option.Boolean("Return as soon as the version exists, and not when it is live", "no-wait");

    public static Command Publish { get; } = new("publish", "Put a directory, a CID or a CAR file online as a new version")
    {
        Description = """
            Returns when the version has its copies. Until then readers get the previous one.
            Names that start with a dot are left out, except for .well-known.

            Examples:
              ipfs-cluster-ctl sites publish docs ./public
              ipfs-cluster-ctl sites publish --car build.car docs
            """,
        Arguments = "<name> [directory|CID]",
        Options =
        [
            Option.Text("Upload this CAR file, or - for standard input, and publish its root", "car"),
            Option.Boolean("Also upload names that start with a dot", "hidden", "H"),
            NoWait,
        ],
        Action = CtlContext.WaitingCommand(PublishAsync),
    };

    public static Command RollBack { get; } = new("rollback", "Serve the content of an earlier version again")
    {
        Description = """
            Adds a new version with the earlier content, so a second rollback undoes the first.

            Examples:
              ipfs-cluster-ctl sites rollback docs
              ipfs-cluster-ctl sites rollback --to 1767225600000 docs
            """,
        Arguments = "<name>",
        Options = [Option.Text("Number of the version; by default the last one with other content", "to"), NoWait],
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
        var cid = isUpload ? default : ParseRoot(source);
        var site = await context.Client.CallAsync<Site>(new GetSiteRequest { Name = name }, cancellationToken);
        if (isUpload)
            cid = await UploadAsync(invocation, context, site, source, cancellationToken);
        var request = new PublishSiteRequest { Name = site.Id, Cid = cid.ToString(), EndUpload = isUpload };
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

    private static Cid ParseRoot(string text)
    {
        if (File.Exists(text))
        {
            var advice = text.EndsWith(".car", StringComparison.OrdinalIgnoreCase) ? $"Use --car {text}" : "Give the directory of the site";
            throw new CommandException(string.Empty, $"{text} is a file. {advice}.");
        }

        var isCid = Cid.TryParse(text.StartsWith("/ipfs/", StringComparison.Ordinal) ? text[6..] : text, out var cid, out _);
        return isCid ? cid : throw new CommandException(string.Empty, $"\"{text}\" is neither a directory nor a CID. Check the path.");
    }

    /// <summary>Adds a directory or a CAR with the site's factors, so that its blocks go to the peers that will hold the version.</summary>
    private static async Task<Cid> UploadAsync(
        Invocation invocation, CtlContext context, Site site, string path, CancellationToken cancellationToken)
    {
        var isCar = invocation.IsGiven("car");
        var input = isCar && path == "-" ? await invocation.OpenInputAsync() : Stream.Null;
        var sources = UploadSources.Open([path], recursive: !isCar, invocation.Boolean("hidden"), context.Endpoints, input);
        sources.IncludedDotName = ".well-known";

        // A build that has failed often leaves an empty directory, which would replace the whole site.
        if (!isCar && sources.TotalBytes() == 0)
            throw new CommandException(string.Empty, $"{path} has no files to publish. Check that the site was built into it.");
        if (!isCar && await RedirectsFile.FindMistakeAsync(path, cancellationToken) is { } mistake)
            throw new CommandException(string.Empty, mistake);
        var options = new Model.PinOptions
        {
            Name = $"upload for site {site.Name}",
            ExpireAt = GoTime.FromDateTimeOffset(context.Clock.GetUtcNow() + UploadTtl),
            Replication = await PinOptionArguments.CompleteFactorsAsync(
                new(site.ReplicationMin, site.ReplicationMax), context, cancellationToken),
        };
        var parameters = PinOptionsQuery.ToValues(options)
            .Set("format", isCar ? "car" : "unixfs").Set("cid-version", "1").Set("raw-leaves", "true")
            .Set("recursive", "true").Set("hidden", "true").Set("stream-channels", "true");
        var root = await SendAsync(invocation, context, sources, parameters, cancellationToken);
        foreach (var note in sources.GetNotes(invocation.Channels.IsTerminal))
            await invocation.NoteAsync(note);
        if (!isCar && !File.Exists(Path.Combine(path, "index.html")))
            await invocation.NoteAsync($"{path} has no index.html, so the front page of the site is a list of its files.");
        return root;
    }

    private static async Task<Cid> SendAsync(
        Invocation invocation, CtlContext context, UploadSources sources, GoQuery parameters, CancellationToken cancellationToken)
    {
        var progress = AddProgress.Create(invocation.Channels, sources, quiet: context.Json);
        var upload = new MultipartUpload(sources.PartsAsync(cancellationToken)) { Progress = progress is null ? null : progress.Report };
        var (last, roots) = (default(AddedOutput), 0);
        try
        {
            await foreach (var added in context.Client.AddAsync(parameters, upload, cancellationToken))
            {
                if (added.Cid.IsDefined)
                    (last, roots) = (added, roots + (added.Name.Contains('/', StringComparison.Ordinal) ? 0 : 1));
            }
        }
        catch (Exception) when (sources.Failure is not null)
        {
            throw sources.Failure;
        }
        finally
        {
            progress?.Clear();
        }

        // The root comes last. A proxy that drops trailers can turn a failed upload into a response that just ends early.
        return roots switch
        {
            1 => last!.Cid,
            0 => throw new CommandException(
                "uploading", "the response ended before the CID of the root; see the log of the peer.", ExitCodes.PeerError),
            _ => throw new CommandException("uploading", $"the CAR has {roots} roots, and a site has one. Publish one of them by its CID."),
        };
    }

    private static async Task FinishAsync(
        Invocation invocation, CtlContext context, Site site, SiteVersion version, CancellationToken cancellationToken)
    {
        var request = new GetSiteVersionRequest { Name = site.Id, Version = version.Id, Wait = true };
        while (version.State == SiteVersionState.Waiting && !invocation.Boolean("no-wait"))
        {
            var before = version.Reason;
            version = await context.Client.CallAsync<SiteVersion>(request, cancellationToken);
            if (version.State == SiteVersionState.Waiting && version.Reason != before)
                await invocation.NoteAsync($"version {version.Number} is waiting with {version.Reason}");
        }

        if (version.State == SiteVersionState.Failed)
            throw new CommandException("publishing", $"version {version.Number} has failed: {version.Reason}", ExitCodes.PeerError);
        var state = version.Served ? "is live"
            : version.State == SiteVersionState.Live ? "has its copies, but a newer one is being served"
            : "is waiting for its copies";
        var link = version.Served && site.Url.Length > 0 ? TerminalText.Escape(site.Url) + "\n" : string.Empty;
        var line = TerminalText.Escape($"Version {version.Number} of {site.Name} {state}: {version.Cid}");
        await ApiCommand.PrintAsync(invocation, context, version, $"{line}\n{link}");
    }
}
