using System.Globalization;
using Cluster.Consensus.Copies;
using Cluster.Consensus.Pinning;
using Cluster.Contracts;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Grpc.Core;
using Ipld;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Folders;

/// <summary>The contract <c>FolderChangeService</c>.</summary>
internal sealed class FolderChangeApiService(
    PinStore state, FolderFinder finder, ChangeStarter starter, FolderRecorder coordinator, VersionPurger purger,
    VersionFinisher finisher, UploadPurger uploads, ClusterBlockReader blocks, Random random)
    : V1.FolderChangeService.FolderChangeServiceBase
{
    public override async Task<V1.FoundContent> FindContent(V1.FindContentRequest request, ServerCallContext context)
    {
        var found = await finder.ReadLocallyAsync(
            (snapshot, mayLag) => Find(snapshot, context.GetScope(), request, mayLag), context.CancellationToken);
        if (request.ChecksDamage)
            found.IsDamaged = (await starter.CountAsync(found.Cid.ToCid(), context.CancellationToken)).Contains(CopyState.Damaged);
        return found;
    }

    public override Task<V1.RepeatedChanges> FindRepeated(V1.FindRepeatedRequest request, ServerCallContext context) =>
        finder.ReadAsync(snapshot => RepeatRule.FindChanges(snapshot, context.GetScope().Owner ?? "", request), context.CancellationToken);

    public override Task<V1.FolderBase> BeginChange(V1.BeginChangeRequest request, ServerCallContext context) => starter.BeginAsync(
        context.GetScope(), new(request) { Id = FolderRecordCodec.CreateId(request.Id) }, context.CancellationToken);

    public override async Task<Api.ChangeFolderResponse> CommitVersion(V1.NewVersion request, ServerCallContext context) =>
        (await CallAsync(request.Name, new() { Commit = request }, context)).Result;

    public override async Task<V1.Empty> EndChange(V1.EndChangeRequest request, ServerCallContext context)
    {
        if (request.EarlierAttempt is { } attempt)
            await finisher.AbandonIfStagedAsync(context.GetScope(), attempt, Model.PinOptions.Default);
        else
            await CallAsync(request.Name, new() { End = request }, context);
        return new();
    }

    public override async Task<V1.Empty> RecordAdd(V1.RecordAddRequest request, ServerCallContext context)
    {
        var folder = new FolderKey(context.GetScope().Owner ?? "", request.Name);
        var hasHistory = request.Effect != V1.AddEffect.Unspecified || state.Folders.Current.Find(folder) is not null;
        if (hasHistory && await IsDirectoryAsync(request.Root.ToCid(), context.CancellationToken))
        {
            var version = new V1.NewVersion { Id = FolderRecordCodec.CreateId($"{random.NextInt64()}"), Root = request.Root };
            version.Base = request.Base;
            version.AddedBytes = request.AddedBytes;
            version.Message = request.Message;
            version.PushSource = request.PushSource;
            if ((await CallAsync(request.Name, new() { Add = version, AddEffect = request.Effect }, context)).IsNameTaken)
            {
                var text = $"the name \"{request.Name}\" is in use. See 'folder versions', or choose another name";
                throw new ClusterException(ClusterErrorKind.AlreadyExists, ErrorCause.FolderExists, text);
            }
        }

        return new();
    }

    public override Task<V1.PurgedVersions> PurgeVersions(V1.PurgeVersionsRequest request, ServerCallContext context) =>
        purger.PurgeAsync(context.GetScope(), request, context.CancellationToken);

    public override Task<V1.PurgedUploads> PurgeUploads(V1.PurgeUploadsRequest request, ServerCallContext context) =>
        uploads.PurgeAsync(context.GetScope(), request, context.CancellationToken);

    private static Cid GetParent(StateSnapshot snapshot, FolderVersion? version)
    {
        var parent = version is { Parents: [var id, ..] } ? snapshot.Folders.Find(version.Folder)?.FindById(id) : null;
        if (parent is null)
            throw new ClusterException(ClusterErrorKind.InvalidArgument, "this content has no earlier version, so name two to compare");
        return (FolderNames.FindClaim(snapshot, parent) ?? throw FolderNames.CreateUnpinnedError(parent)).Cid;
    }

    private V1.FoundContent Find(StateSnapshot snapshot, PinScope scope, V1.FindContentRequest request, bool mayLag)
    {
        var named = OtherOwners.Explain(snapshot, scope, "", request.Name, () => FolderNames.Resolve(snapshot, scope.Owner, request.Name));

        // An administrator who acts on a user's folder uploads large files as a pin of the administrators.
        if (scope.IsDelegated && named.Version is null && FolderNames.FindClaim(snapshot, "", named.Cid) is not null)
            scope = scope.ForCheckedRecord();
        var pin = VersionPins.GetWhole(state, snapshot, scope, request.Parent ? GetParent(snapshot, named.Version) : named.Cid);
        var found = new V1.FoundContent { Cid = pin.Cid.ToByteString(), Path = named.Path, MayLag = mayLag };
        var counted = pin.Options.Metadata?.GetValueOrDefault(Model.FolderUploads.AddedBytesKey);
        if (long.TryParse(counted, NumberStyles.None, CultureInfo.InvariantCulture, out var addedBytes))
            found.AddedBytes = addedBytes;
        return found;
    }

    private Task<V1.FolderAnswer> CallAsync(string name, V1.FolderCall call, ServerCallContext context)
    {
        var scope = context.GetScope();
        return coordinator.CallAsync(new(scope.Owner ?? "", name), scope, call, context.CancellationToken);
    }

    private async Task<bool> IsDirectoryAsync(Cid root, CancellationToken cancellationToken)
    {
        var read = await blocks.ReadOneAsync(new(root, root), new(), cancellationToken);
        if (read.Outcome != BlockOutcome.Found)
        {
            var text = $"{root} is pinned, but cannot be read, so it has not become the newest version of its folder. Add it again";
            throw new ClusterException(ClusterErrorKind.Unavailable, ErrorCause.NoCopyAvailable, text);
        }

        try
        {
            return FileNode.Parse(root, read.Data.ToByteArray()) is { IsDirectory: true };
        }
        catch (IpldDecodeException)
        {
            // A dag-pb node need not be UnixFS.
            return false;
        }
    }
}
