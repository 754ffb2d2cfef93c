using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.PublicApi;
using Cluster.Hosting.PublicApi;
using Grpc.Core;
using Ipld;
using Microsoft.Extensions.Logging;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Gateway.Folders;

/// <summary>The handlers of <see cref="FolderService"/> that read or make blocks.</summary>
internal sealed class FolderApi(ServiceClients peer, ILogger logger) : FolderService.FolderServiceBase
{
    private readonly FolderCalls _calls = new(peer);
    private readonly FolderChanger _changer = new(peer, logger);

    public ApiService Service => new(FolderService.Descriptor, binder => FolderService.BindService(binder, this));

    public override async Task<ChangeFolderResponse> CreateFolder(CreateFolderRequest request, ServerCallContext context)
    {
        await context.GetRequest().BeginReadAsync();
        CurrentCaller.Value = GetCaller(request.Owner);
        return await FolderInput.RunAsync(() => new FolderCreator(peer, logger).CreateAsync(request, context.CancellationToken));
    }

    public override async Task<ChangeFolderResponse> ChangeFolder(ChangeFolderRequest request, ServerCallContext context)
    {
        await context.GetRequest().BeginReadAsync();
        CurrentCaller.Value = GetCaller(request.Owner);
        return await _changer.ChangeAsync(request, context.CancellationToken);
    }

    public override async Task<MergeFolderResponse> MergeFolder(MergeFolderRequest request, ServerCallContext context)
    {
        await context.GetRequest().BeginListAsync();
        CurrentCaller.Value = GetCaller(request.Owner);
        return await FolderInput.RunAsync(() => new FolderMerger(peer, request, logger).MergeAsync(context.CancellationToken));
    }

    public override async Task<PurgeFolderPathsResponse> PurgeFolderPaths(PurgeFolderPathsRequest request, ServerCallContext context)
    {
        await context.GetRequest().BeginListAsync();
        CurrentCaller.Value = GetCaller(request.Owner);
        return await FolderInput.RunAsync(() => new PathPurger(peer, _changer, request).PurgeAsync(context.CancellationToken));
    }

    public override async Task<FolderUpload> PlanFolderUpload(PlanFolderUploadRequest request, ServerCallContext context)
    {
        await context.GetRequest().BeginReadAsync();
        CurrentCaller.Value = GetCaller(request.Owner);
        return await PlanAsync(request, file: null, context.CancellationToken);
    }

    /// <summary>Makes a change for a request that has its slot already.</summary>
    public Task<ChangeFolderResponse> ChangeAsync(ChangeFolderRequest request, CancellationToken cancellationToken) =>
        _changer.ChangeAsync(request, cancellationToken);

    /// <summary>Returns the options for an upload. With the place of a file, it also checks that nothing is in its way.</summary>
    public Task<FolderUpload> PlanAsync(PlanFolderUploadRequest request, FolderFile? file, CancellationToken cancellationToken) =>
        FolderInput.RunAsync(async () =>
        {
            var start = await _calls.BeginAsync(new() { Folder = request.Folder, OnlyReads = true }, cancellationToken);
            var draft = await FolderDraft.OpenAsync(_calls, new(peer), start, request.Format, cancellationToken);
            var options = await draft.Editor.GetImportOptionsAsync(cancellationToken);

            // The draft is never written, so an empty file only tries the path.
            if (file is not null)
            {
                var put = new PutStep { Path = file.Path, NoReplace = file.NoReplace };
                await draft.ApplyAsync(new() { Put = put, Conditions = { file.Conditions } }, cancellationToken);
            }

            return new FolderUpload
            {
                Base = ApiFields.FormatCid(start.Cid),
                CidVersion = options.CidVersion,
                Hash = options.HashFunction,
                RawLeaves = options.RawLeaves,
                ReplicationMin = start.Options.ReplicationFactorMin,
                ReplicationMax = start.Options.ReplicationFactorMax,
            };
        });

    public override Task DiffFolder(
        DiffFolderRequest request, IServerStreamWriter<FolderDifference> responseStream, ServerCallContext context) =>
        FolderInput.RunAsync(async () =>
        {
            await context.GetRequest().BeginListAsync();
            CurrentCaller.Value = GetCaller(request.Owner);
            var blocks = new FolderBlocks(peer);
            var token = context.CancellationToken;
            var (current, mayLag) = await FindDirectoryAsync(blocks, request.To, isParent: false, token);
            var isParent = request.From.Length == 0;
            var (old, _) = await FindDirectoryAsync(blocks, isParent ? request.To : request.From, isParent, token);
            if (!old.IsDefined && !current.IsDefined)
                throw ApiStatus.Create(StatusCode.NotFound, ErrorCause.PathNotFound, "neither version has that directory");
            await new VersionComparer(blocks, WriteAsync).CompareAsync(old, current, token);
            return true;

            Task WriteAsync(FolderDifference difference) => responseStream.WriteAsync(difference.WithLag(mayLag), token);
        });

    public override Task ListPathVersions(
        ListPathVersionsRequest request, IServerStreamWriter<PathVersion> responseStream, ServerCallContext context) =>
        FolderInput.RunAsync(async () =>
        {
            await context.GetRequest().BeginListAsync();
            CurrentCaller.Value = GetCaller(request.Owner);
            await foreach (var version in new PathHistory(peer, request).ListAsync(context.CancellationToken))
                await responseStream.WriteAsync(version, context.CancellationToken);
            return true;
        });

    /// <summary>Returns the caller for the rest of a request. An administrator who names an owner acts with that user's pins.</summary>
    public static V1.Caller? GetCaller(string owner)
    {
        var caller = CurrentCaller.Value;
        if (owner.Length == 0 || owner == CurrentCaller.Owner)
            return caller;
        if (CurrentCaller.Owner is not null)
        {
            var text = $"{Denials.Forbidden}the role pin has only its own folders";
            throw ApiStatus.Create(StatusCode.PermissionDenied, ErrorCause.Forbidden, text);
        }

        return new() { User = owner, Role = V1.Role.Pin, Administrator = caller?.User ?? "", KeyId = caller?.KeyId ?? "" };
    }

    /// <summary>Returns an undefined CID if the version lacks the path, which then counts as an empty directory.</summary>
    private async Task<(Cid Cid, bool MayLag)> FindDirectoryAsync(
        FolderBlocks blocks, string name, bool isParent, CancellationToken cancellationToken)
    {
        var found = await _calls.FindAsync(new() { Name = name, Parent = isParent }, cancellationToken);
        var path = FolderInput.ParsePath(found.Path, "path", mayBeRoot: true);
        var entry = await blocks.Reader.FindAsync(blocks.Open(found.Cid), path, cancellationToken);
        return entry is null || await blocks.Reader.IsDirectoryAsync(entry, cancellationToken)
            ? (entry?.Cid ?? default, found.MayLag)
            : throw ApiStatus.Create(StatusCode.FailedPrecondition, ErrorCause.Unspecified, $"\"{name}\" is not a directory");
    }
}
