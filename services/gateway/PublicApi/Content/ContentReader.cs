using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.PublicApi.Waits;
using Cluster.Hosting.PublicApi;
using Grpc.Core;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Gateway.PublicApi.Content;

/// <summary>Reads pinned content from a peer that holds it, or else through the local IPFS daemon.</summary>
internal sealed class ContentReader(ServiceClients peer)
{
    private const int FirstCopyTimeoutSeconds = 6;

    // A holder that has not reported its copy may be behind a full link, so the wait is repeated for it.
    private const int MaxFirstCopyWaits = 5;

    // The years 1 and 9999.
    private const long MinSeconds = -62_135_596_800;
    private const long MaxSeconds = 253_402_300_799;

    private readonly PinStatusReader _statuses = new(peer);

    /// <summary>Rejects a request whose fields contradict each other.</summary>
    public static void Validate(ReadContentRequest request)
    {
        if (request.Offset < 0 || request.Length < 0)
            throw ApiStatus.InvalidArgument(request.Offset < 0 ? "offset" : "length", "it cannot be negative");
        if (request.Car && request is not { Path: "", Offset: 0, Length: 0, Tar: false })
            throw ApiStatus.InvalidArgument("car", "a CAR holds the whole pin: leave out path, offset, length and tar");
        if (request.Blocks.Count > (request.Car ? SelectedBlocks.MaxCount : 0))
            throw ApiStatus.InvalidArgument("blocks", $"set car, and name at most {SelectedBlocks.MaxCount} blocks");
        if (request.Tar && request is not { Offset: 0, Length: 0 })
            throw ApiStatus.InvalidArgument("tar", "an archive is read whole: leave out offset and length");
    }

    /// <summary>Requires a pin that the caller may see. Otherwise the API would be an open IPFS gateway.</summary>
    public async Task<ContentTarget> FindAsync(string content, string path, CancellationToken cancellationToken)
    {
        var resolved = await peer.ResolveAsync(content, path, cancellationToken);
        var (cid, names) = (resolved.Cid, EntryPaths.Split(resolved.Path));
        var given = ApiFields.ParseCid(cid, "cid").ToCid();
        var pin = await FindPinAsync(given, cancellationToken)
            ?? (given.TryGetOtherVersion(out var other) ? await FindPinAsync(other, cancellationToken) : null)
            ?? throw ApiStatus.Create(
                StatusCode.NotFound,
                ErrorCause.NotPinned,
                $"{cid} is not pinned: pin it first. To read a file in a pinned directory, name the CID of that directory and the path.");
        var root = pin.Cid.ToCid();

        // A read fetches what the cluster lacks, and no quota would count that.
        if (CurrentCaller.Owner is not null)
        {
            var wait = new PinWait { Copies = 1, Timeout = new() { Seconds = FirstCopyTimeoutSeconds } };
            PinStatus status;
            var waits = 0;
            do
                status = (await _statuses.ReadAsync([root.ToString()], wait, cancellationToken)).Values.Single();
            while (status.GoodCopies == 0 && StallWatcher.MayHaveCopy(status) && ++waits < MaxFirstCopyWaits);
            if (PinStatusReader.GetError(status, wait) is { } error)
                throw error.StatusCode == StatusCode.DeadlineExceeded ? StallWatcher.CreateNoCopyError(status) : error;
        }

        var name = names is [.., var last] ? last : pin.Options?.Name ?? "";
        return new(root, string.Join('/', names), name) { IsSharded = pin.Type == V1.PinType.Meta, Warnings = resolved.Warnings };
    }

    public async Task<ContentInfo> DescribeAsync(ContentTarget target, CancellationToken cancellationToken)
    {
        var request = new V1.StatFileRequest { Cid = target.Root.ToByteString(), Path = target.Path };
        var entry = (await ReadPartsAsync(target, new() { Stat = request }, cancellationToken).FirstAsync(cancellationToken)).Stat;
        var type = entry.Cid.IsEmpty ? EntryType.Unspecified : entry.Directory ? EntryType.Directory : EntryType.File;
        return new()
        {
            Name = target.Name,
            Cid = entry.Cid.IsEmpty ? target.Root.ToString() : ApiFields.FormatCid(entry.Cid),
            Type = type,
            Warnings = { target.Warnings },
            SizeBytes = long.CreateSaturating(entry.Size),
            DagSizeBytes = long.CreateSaturating(entry.DagSize),
            MediaType = type != EntryType.File ? "" : MediaTypes.FindByName(target.Name)
                ?? MediaTypes.Guess(await ReadStartAsync(target, MediaTypes.SampleLength, cancellationToken)),
        };
    }

    /// <summary>Streams the target in the form and range of a request that has passed <see cref="Validate"/>.</summary>
    public IAsyncEnumerable<V1.ReadFileResponse> ReadAsync(
        ContentTarget target, ReadContentRequest form, CancellationToken cancellationToken)
    {
        if (form.Blocks.Count > 0)
            return new SelectedBlocks(peer).ReadCarAsync(target.Root, form.Blocks, cancellationToken);
        var request = new V1.ReadFileRequest
        {
            Cid = target.Root.ToByteString(),
            Path = target.Path,
            Offset = form.Offset,
            Length = form.Length,
            Car = form.Car,
            Tar = form.Tar,
            Sharded = target.IsSharded,
        };
        return ReadPartsAsync(target, new() { Read = request }, cancellationToken).Select(static part => part.Read);
    }

    public IAsyncEnumerable<ContentEntry> ListAsync(ContentTarget target, V1.ListingQuery? query, CancellationToken cancellationToken)
    {
        var request = new V1.ListFilesRequest { Cid = target.Root.ToByteString(), Path = target.Path, Query = query };
        return ReadPartsAsync(target, new() { List = request }, cancellationToken)
            .Where(static part => !part.List.Cid.IsEmpty).Select(part => AddAttributes(ToEntry(target, part.List), part.List));
    }

    /// <summary>Leaves out a date that a <c>Timestamp</c> cannot have, because it could not be written as JSON.</summary>
    private static ContentEntry AddAttributes(ContentEntry entry, V1.ListFilesResponse listed)
    {
        if (listed.HasMode)
            entry.Mode = listed.Mode;
        if (listed is { HasModifySeconds: true, ModifySeconds: >= MinSeconds and <= MaxSeconds, ModifyNanos: < 1_000_000_000 })
            entry.ModifyTime = new() { Seconds = listed.ModifySeconds, Nanos = (int)listed.ModifyNanos };
        return entry;
    }

    private static ContentEntry ToEntry(ContentTarget target, V1.ListFilesResponse entry) => new()
    {
        Name = entry.Name,
        Directory = entry.Directory,
        NextPageToken = entry.Position.Count > 0 ? ListingRequest.CreateToken(target, entry.Position) : "",
        Cid = ApiFields.FormatCid(entry.Cid),
        SizeBytes = long.CreateSaturating(entry.Size),
        Type = (UnixFsType)entry.Type switch
        {
            UnixFsType.Directory or UnixFsType.HamtShard => EntryType.Directory,
            UnixFsType.Symlink => EntryType.Symlink,
            _ => EntryType.File,
        },
    };

    private IAsyncEnumerable<V1.HolderPart> ReadPartsAsync(ContentTarget target, V1.HolderRead request, CancellationToken cancellationToken)
    {
        return new HolderReader(peer.Holders, target.Root, ReadLocally, RequireCopyAsync, peer.Time).ReadAsync(request, cancellationToken);

        IAsyncEnumerable<V1.HolderPart> ReadLocally(V1.HolderRead read, CancellationToken token) => read switch
        {
            { Read: { } file } => StreamAsync("ReadFile", call => peer.ReadFile(file, call), target, token)
                .Select(static data => new V1.HolderPart { Read = data }),
            { List: { } list } => StreamAsync("ListFiles", call => peer.Files.ListFiles(list, call), target, token)
                .Select(static entry => new V1.HolderPart { List = entry }),
            _ => StatAsync(read.Stat, target, token),
        };

        async Task RequireCopyAsync(IEnumerable<V1.ContentHolder> away, CancellationToken token)
        {
            var status = await _statuses.ReadAsync(target.Root.ToString(), null, token);
            if (!StallWatcher.MayHaveCopy(status, away.Select(static holder => ApiFields.FormatPeer(holder.Peer))))
                throw StallWatcher.CreateNoCopyError(status);
        }
    }

    private async IAsyncEnumerable<V1.HolderPart> StatAsync(
        V1.StatFileRequest request, ContentTarget target, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var watcher = Watch(target, cancellationToken);
        var stat = peer.UnaryAsync("StatFile", call => peer.Files.StatFileAsync(request, call), Timeout.InfiniteTimeSpan, watcher.Token);
        yield return new() { Stat = await watcher.WaitAsync(stat) };
    }

    private StallWatcher Watch(ContentTarget target, CancellationToken cancellationToken) =>
        new(token => _statuses.ReadAsync(target.Root.ToString(), null, token), peer.ConnectorLiveness, peer.Time, cancellationToken);

    private async Task<V1.Pin?> FindPinAsync(Cid cid, CancellationToken cancellationToken)
    {
        try
        {
            var request = new V1.AllocationRequest { Cid = cid.ToByteString(), WithoutMajority = true };
            return (await peer.CallAsync(new() { Allocation = request }, cancellationToken)).Pin;
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.NotFound)
        {
            return null;
        }
    }

    public async Task<byte[]> ReadStartAsync(ContentTarget target, int length, CancellationToken cancellationToken)
    {
        var start = new List<byte>();
        await foreach (var part in ReadAsync(target, new() { Length = length }, cancellationToken))
            start.AddRange(part.Data.Span);
        return [.. start];
    }

    private async IAsyncEnumerable<T> StreamAsync<T>(
        string name,
        Func<CallOptions, AsyncServerStreamingCall<T>> open,
        ContentTarget target,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var watcher = Watch(target, cancellationToken);
        var (call, hasMessage) = await watcher.WaitAsync(peer.OpenAsync(name, open, Timeout.InfiniteTimeSpan, watcher.Token));
        using (call)
        {
            for (; hasMessage; hasMessage = await watcher.WaitAsync(call.ResponseStream.MoveNext(watcher.Token)))
                yield return call.ResponseStream.Current;
        }
    }
}
