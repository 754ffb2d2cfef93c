using System.Buffers.Text;
using System.Text;
using Cluster.Consensus.Pinning;
using Cluster.Hosting.PublicApi;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Grpc.Core;
using static Cluster.Contracts.Api.V1.LaggingReads;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Folders;

/// <summary>The methods of the public <c>FolderService</c> that read no blocks.</summary>
internal sealed class FolderApiService(
    FolderFinder finder, FolderRecorder coordinator, EndingCalls endings, FolderDeleter deleter, PinStore state, Random random)
    : Api.FolderService.FolderServiceBase
{
    private const int DefaultPageSize = 100;
    private const int MaxPageBytes = 2 << 20;

    public override Task<Api.ResolvedName> ResolveName(
        Api.ResolveNameRequest request, ServerCallContext context) => finder.ReadLocallyAsync(
        (snapshot, mayLag) =>
        {
            var owner = GetOwner(request.Owner, context);

            // The creation of a folder for a user begins with this lookup.
            if (context.GetScope().IsDelegated)
                OtherOwners.ThrowIfCannotOwn(state, owner);
            var found = OtherOwners.Explain(
                snapshot, context.GetScope(), owner, request.Name, () => FolderNames.Resolve(snapshot, owner, request.Name));
            var history = found.Version is { } version ? snapshot.Folders.Find(version.Folder) : null;
            var resolved = new Api.ResolvedName { Cid = $"{found.Cid}", Path = found.Path, Name = found.Version?.Folder.Name ?? "" };
            resolved.Version = history?.FindById(found.Version!.Id)?.ToMessage(isPinned: true);
            if (history is { Heads.Count: > 1 } && resolved.Version is not null)
                resolved.Warnings.Add($"{FolderErrors.DescribeHeads(history)}. This is the version {resolved.Version.Id}");
            return resolved.WithLag(mayLag);
        },
        context.CancellationToken);

    public override Task<Api.ListFoldersResponse> ListFolders(
        Api.ListFoldersRequest request, ServerCallContext context) => finder.ReadLocallyAsync(
        (snapshot, mayLag) =>
        {
            var owner = context.GetScope().ForOwner(request.Owner).Owner;
            var after = ReadToken(request.PageToken);
            var folders = snapshot.Folders.Histories.Values
                .Where(history => (owner is null || history.Key.Owner == owner) && FolderKey.Order.Compare(history.Key, after) > 0)
                .Where(history => history.Versions.Any(each => !each.IsDropped && FolderNames.FindClaim(snapshot, each) is not null));
            var (page, hasMore) = TakePage(folders.Select(history => history.ToMessage(snapshot)), request.PageSize);
            var token = hasMore ? Base64Url.EncodeToString(Encoding.UTF8.GetBytes($"{page[^1].Owner}\n{page[^1].Name}")) : "";
            return new Api.ListFoldersResponse { Folders = { page }, NextPageToken = token }.WithLag(mayLag);
        },
        context.CancellationToken);

    public override Task<Api.ListFolderVersionsResponse> ListFolderVersions(
        Api.ListFolderVersionsRequest request, ServerCallContext context)
    {
        var folder = GetKey(request.Folder, request.Owner, context);
        return finder.ReadLocallyAsync(
            (snapshot, mayLag) => ListVersions(snapshot, GetHistory(snapshot, folder, context), request).WithLag(mayLag),
            context.CancellationToken);
    }

    public override Task<Api.DeleteFolderResponse> DeleteFolder(Api.DeleteFolderRequest request, ServerCallContext context) =>
        deleter.DeleteAsync(GetKey(request.Folder, request.Owner, context), context.GetScope(), request, context.CancellationToken);

    public override async Task<Api.ChangeFolderResponse> RollBackFolder(Api.RollBackFolderRequest request, ServerCallContext context)
    {
        var folder = GetKey(request.Folder, request.Owner, context);
        var rollback = new V1.FolderRollback
        {
            Id = FolderRecordCodec.CreateId($"{random.NextInt64()}"),
            Version = request.Version,
            Message = ApiLimits.CheckFolderMessage(request.Message),
            ExpectedHeads = { request.ExpectedHeads },
            RequestKey = RequestKeys.Create(request.RequestId, request),
        };
        ApiLimits.ThrowIfTooMany(request.ExpectedHeads.Count, "expected_heads");

        // The coordinator decides, but one of release 2.5 knows no conditions.
        var repeated = await finder.ReadAsync(
            snapshot => RepeatRule.CheckRollback(snapshot, GetHistory(snapshot, folder, context), rollback), context.CancellationToken);
        if (repeated is not null)
            return repeated;
        return (await coordinator.CallAsync(folder, context.GetScope(), new() { Rollback = rollback }, context.CancellationToken)).Result;
    }

    public override Task<Api.UpdateFolderResponse> UpdateFolder(Api.UpdateFolderRequest request, ServerCallContext context) =>
        endings.SetLimitsAsync(GetKey(request.Folder, request.Owner, context), context.GetScope(), request, context.CancellationToken);

    public override Task<Api.ForgetFolderVersionResponse> ForgetFolderVersion(
        Api.ForgetFolderVersionRequest request, ServerCallContext context) =>
        endings.ForgetAsync(GetKey(request.Folder, request.Owner, context), context.GetScope(), request, context.CancellationToken);

    public override Task<Api.FolderVersion> KeepFolderVersion(Api.KeepFolderVersionRequest request, ServerCallContext context) =>
        endings.KeepAsync(GetKey(request.Folder, request.Owner, context), context.GetScope(), request, context.CancellationToken);

    private static FolderHistory GetHistory(StateSnapshot snapshot, FolderKey folder, ServerCallContext context) =>
        OtherOwners.Explain(snapshot, context.GetScope(), folder.Owner, folder.Name, () => FolderNames.GetHistory(snapshot, folder));

    private static FolderKey GetKey(string name, string owner, ServerCallContext context) =>
        name.Length > 0 ? new(GetOwner(owner, context), name) : throw ApiStatus.InvalidArgument("folder", "give the name of a folder");

    private static string GetOwner(string owner, ServerCallContext context) => context.GetScope().Owner is not { } caller ? owner
        : owner.Length == 0 || owner == caller ? caller
        : throw new ClusterException(ClusterErrorKind.Denied, $"{Contracts.Denials.Forbidden}the role pin has only its own folders");

    private static FolderKey ReadToken(string token) => token.Length == 0 ? new("", "")
        : Base64Url.IsValid(token) && Encoding.UTF8.GetString(Base64Url.DecodeFromChars(token)).Split('\n', 2) is [var owner, var name]
            ? new(owner, name)
            : throw ApiStatus.InvalidPageToken();

    private static Api.ListFolderVersionsResponse ListVersions(
        StateSnapshot snapshot, FolderHistory history, Api.ListFolderVersionsRequest request)
    {
        var start = request.PageToken.Length == 0
            ? 0
            : history.Versions.IndexOf(history.FindById(request.PageToken) ?? throw ApiStatus.InvalidPageToken()) + 1;
        var versions = Enumerable.Range(start, history.Versions.Count - start).Select(index => history.Versions[index]);
        var messages = versions.Select(each => new Api.FolderVersion(each.ToMessage(snapshot)) { Paths = { each.CoveringPaths } });
        var (page, hasMore) = TakePage(messages, request.PageSize);
        var roots = start == 0 ? history.Versions.Select(static version => version.Cid).ToHashSet() : null;
        var others = roots is null ? [] : FolderNames.ListPins(snapshot, history.Key).Where(pin => !roots.Contains(pin.Cid));
        others = others.OrderByDescending(pin => FolderNames.GetOrderTime(snapshot, history.Key.Owner, pin));
        return new()
        {
            Folder = history.ToMessage(snapshot),
            Versions = { page },
            OtherPins = { others.Take(ApiLimits.MaxBatchSize).Select(pin => $"{pin.Cid}") },
            NextPageToken = hasMore ? page[^1].Id : "",
        };
    }

    private static (List<T> Page, bool HasMore) TakePage<T>(IEnumerable<T> items, int pageSize)
        where T : Google.Protobuf.IMessage
    {
        if (pageSize is < 0 or > ApiLimits.MaxBatchSize)
            throw ApiStatus.InvalidArgument("page_size", $"expected a number from 1 to {ApiLimits.MaxBatchSize}");
        var page = new List<T>();
        var bytes = 0;
        foreach (var item in items)
        {
            if (page.Count == (pageSize > 0 ? pageSize : DefaultPageSize) || bytes >= MaxPageBytes)
                return (page, true);
            page.Add(item);
            bytes += item.CalculateSize();
        }

        return (page, false);
    }
}
