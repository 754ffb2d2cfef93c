using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Ignoring;
using Cluster.Model;
using Ipld;

namespace Cluster.Ctl.Commands;

/// <summary>Uploads the directory or the CAR file of <c>sites publish</c>.</summary>
internal static class SiteUploader
{
    /// <summary>Adds a directory or a CAR with the site's factors, so that its blocks go to the peers that will hold the version.</summary>
    public static async Task<Cid> UploadAsync(
        Invocation invocation, CtlContext context, Site site, string path, CancellationToken cancellationToken)
    {
        var isCar = invocation.IsGiven("car");
        var input = isCar && path == "-" ? await invocation.OpenInputAsync() : Stream.Null;
        var filter = UploadFilter.FromOptions(invocation) with { IncludedDotName = ".well-known" };
        var sources = UploadSources.Open([path], recursive: !isCar, filter, context.Endpoints, input);

        // A build that has failed often leaves an empty directory, which would replace the whole site.
        if (!isCar && sources.MeasureFiles() == 0)
            throw new CommandException(string.Empty, $"{path} has no files to publish. Check that the site was built into it.");
        var options = new Model.PinOptions
        {
            Name = site.Upload.Name,
            Replication = await PinOptionArguments.CompleteFactorsAsync(
                new(site.ReplicationMin, site.ReplicationMax), context, cancellationToken),
        };
        var parameters = PinOptionsQuery.ToValues(options)
            .Set("format", isCar ? "car" : "unixfs").Set("cid-version", "1").Set("raw-leaves", "true")
            .Set("recursive", "true").Set("hidden", "true").Set("stream-channels", "true");

        // The peer computes the expiry, because the clock of this machine may be wrong.
        parameters.Set("expire-in", $"{site.Upload.Ttl.Seconds}s");

        // A whole upload names the base too, so that the owner is not charged twice for the blocks that it shares.
        if (Cid.TryParse(site.Upload.Base, out var earlier, out _))
            parameters.Set("base", earlier.ToString());
        var progress = AddProgress.Create(invocation.Channels, sources, quiet: context.Json);
        var uploader = new Uploader(invocation, context, sources, parameters, progress) { Base = earlier };
        var root = await SendAsync(uploader, sources, progress, cancellationToken);
        await uploader.ReportAsync();
        foreach (var note in sources.GetNotes(context.Json).Concat(isCar ? [] : ProjectRules.FindWarnings(path)))
            await invocation.NoteAsync(note);
        return root;
    }

    private static async Task<Cid> SendAsync(
        Uploader uploader, UploadSources sources, AddProgress? progress, CancellationToken cancellationToken)
    {
        var (last, roots) = (default(AddedOutput), 0);
        try
        {
            await foreach (var added in uploader.SendAsync(cancellationToken))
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
}
