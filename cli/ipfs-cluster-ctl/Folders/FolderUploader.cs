using System.Security.Cryptography;
using Cluster.CommandLine;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Commands;
using Cluster.Model;
using Cluster.RestClient;
using Ipld;

namespace Cluster.Ctl.Folders;

/// <summary>Uploads the files of one <c>folder put</c> as a pin of their own. Disposing this ends the pin if the change has not.</summary>
internal sealed class FolderUploader(Invocation invocation, CtlContext context, UploadSources sources) : IAsyncDisposable
{
    private static readonly TimeSpan UnpinTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ArrivalInterval = TimeSpan.FromMilliseconds(250);

    private Cid _root;

    /// <summary>Whether the change has ended the pin.</summary>
    public bool IsUnpinned { get; set; }

    /// <summary>Returns the path of a directory that has the sources.</summary>
    public async Task<string> SendAsync(PlanFolderUploadRequest request, CancellationToken cancellationToken)
    {
        var plan = await context.Client.CallAsync<FolderUpload>(request, cancellationToken);
        var profile = ImportProfile.Find(request.Format.Profile);
        var options = new Model.PinOptions { Name = FolderUploads.PinName, Replication = new(plan.ReplicationMin, plan.ReplicationMax) };
        var parameters = PinOptionsQuery.ToValues(options)
            .Set("base", plan.Base).Set("expire-in", "168h").Set("format", "unixfs")
            .Set("cid-version", $"{plan.CidVersion}").Set("hash", plan.Hash).Set("raw-leaves", plan.RawLeaves ? "true" : "false")
            .Set("chunker", profile?.Chunker ?? request.Format.Chunker)
            .Set("layout", request.Format.Trickle ? "trickle" : profile is null ? "balanced" : ProfileOption.GetLayout(profile))
            .Set("recursive", "true").Set("hidden", "true").Set("wrap-with-directory", "true").Set("stream-channels", "true");

        // The random name gives the pin a root of its own, so that neither its expiry nor its end affects another pin of these files.
        sources.Parent = RandomNumberGenerator.GetHexString(32, lowercase: true);
        var progress = AddProgress.Create(invocation.Channels, sources, quiet: context.Json);
        var uploader = new Uploader(invocation, context, sources, sources.Preserved.Apply(parameters), progress)
        {
            Base = Cid.Parse(plan.Base),
            TrustsBase = true,
            IsAddition = true,
        };
        try
        {
            // The root comes last. A proxy that drops trailers can turn a failed upload into a response that just ends early.
            var last = await uploader.SendAsync(cancellationToken).LastOrDefaultAsync(static each => each.Cid.IsDefined, cancellationToken);
            _root = last is { Name: "" } ? last.Cid : throw new CommandException(
                "uploading", "the response ended before the CID of the root; see the log of the peer.", ExitCodes.PeerError);
            return $"{_root}/{sources.Parent}";
        }
        catch (Exception) when (sources.Failure is not null)
        {
            throw sources.Failure;
        }
        finally
        {
            progress?.Clear();
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (!_root.IsDefined || IsUnpinned)
            return;
        using var timeout = new CancellationTokenSource(UnpinTimeout, context.Clock);
        try
        {
            // Behind a load balancer, the request can reach a peer before the record of the upload does.
            while (!await TryUnpinAsync(timeout.Token))
                await Task.Delay(ArrivalInterval, context.Clock, timeout.Token);
        }
        catch (Exception error) when (error is ClusterApiException or OperationCanceledException)
        {
            await FolderChange.NoteAsync(invocation, $"the upload may stay pinned for seven days, unless you run \"pin rm {_root}\".");
        }
    }

    private async Task<bool> TryUnpinAsync(CancellationToken cancellationToken)
    {
        try
        {
            await context.Client.CallAsync<Contracts.Api.V1.Pin>(new DeletePinRequest { Cid = $"{_root}" }, cancellationToken);
            return true;
        }
        catch (ClusterApiException error) when (error.Cause == ErrorCause.NotPinned)
        {
            return false;
        }
    }
}
