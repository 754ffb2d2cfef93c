using System.Globalization;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Adder;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Folders;
using Cluster.Gateway.PublicApi.Content;
using Cluster.Hosting.PublicApi;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using Microsoft.Extensions.Logging;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Gateway.PublicApi.Uploads;

/// <summary>
/// Does the steps of one resumable upload for the current caller: its opening piece, pieces and root, and its folder's change.
/// </summary>
/// <param name="peer">Clients of the services.</param>
/// <param name="folders">Plans and changes folders.</param>
/// <param name="id">The ID of the upload, which is also the key of its pieces.</param>
/// <param name="request">The request that has created the upload. For a file of a folder, its options are those of the folder.</param>
/// <param name="logger">Logger of the facility <c>adder</c>.</param>
internal sealed class ResumableFile(ServiceClients peer, FolderApi folders, string id, CreateResumableUploadRequest request, ILogger logger)
{
    private const int MaxRequestBytes = 16 * 1024;

    private readonly V1.DeltaService.DeltaServiceClient _deltas = new(peer.Consensus);

    /// <summary>The outcome of <see cref="PinAsync"/>; null if an earlier request has pinned the root.</summary>
    private bool? _hasSingleCopy;

    /// <summary>The pin that the caller had of the file before <see cref="PinAsync"/>; null if there was none.</summary>
    public ExistingPin? Existing { get; private set; }

    /// <summary>Refuses now what would fail after the last byte, and stores the opening piece.</summary>
    public async Task BeginAsync(string tusMetadata, CancellationToken cancellationToken)
    {
        Validate(tusMetadata);
        var plan = await PlanFolderAsync(cancellationToken);
        request.Options = plan is null ? request.Options ?? new() : ToOptions(plan, request.File.Format ?? new());
        var parameters = CreateParameters();
        await ImportAsync(parameters, AsyncEnumerable.Empty<FileLeaf>(), session: null, cancellationToken);
        ThrowIfTooManyBlocks(parameters.Chunker);
        await ThrowIfOverQuotaAsync(cancellationToken);

        // All pieces follow the opening piece to the holders of the folder.
        await using var opening = new PieceProducer(peer, parameters with { Delta = DeltaPart.Piece, Run = null }, logger)
        {
            Folder = request.File?.Folder ?? "",
            Terms = new() { Size = request.SizeBytes, Request = request.ToByteString(), TusMetadata = tusMetadata },
        };
        await opening.FinishAsync(cancellationToken);
    }

    /// <summary>Stores the body of a request, and returns the new chain of pieces.</summary>
    public async Task<List<V1.FileSpan>> AppendAsync(
        V1.ResumableState state, ResumedContent content, long announcedBytes, CancellationToken cancellationToken)
    {
        var parameters = CreateParameters();
        var stored = new StoredPieces(peer, state.Spans);
        var replaced = PieceMergeRule.CountReplaced(state.Spans, request.SizeBytes, announcedBytes);
        var start = replaced > 0 ? state.Spans[^replaced].Start : await stored.FindLastLeafAsync(cancellationToken);
        await using var prefix = stored.ReadAsync(start, state.Offset, cancellationToken).GetAsyncEnumerator(cancellationToken);
        content.Prefix = prefix;
        await using var writer = new PieceWriter(peer, parameters, state, start, logger);
        await FileLeaves.SplitAsync(AddEndpoint.Options(parameters), content, writer, cancellationToken);
        await writer.CompleteAsync(cancellationToken);
        return writer.Spans;
    }

    /// <summary>Builds the nodes above the leaves of a whole chain, and returns their root when it has its copies.</summary>
    public async Task<Cid> PinAsync(IReadOnlyList<V1.FileSpan> spans, CancellationToken cancellationToken)
    {
        var parameters = CreateParameters() with { Delta = DeltaPart.Root, Length = 0 };

        // This pin only carries the file to its folder. If the change fails, it lasts as long as the upload could.
        if (await PlanFolderAsync(cancellationToken) is { } plan)
        {
            var expiry = Model.GoTime.FromDateTimeOffset(peer.Time.GetUtcNow() + Model.PinningService.UploadPiece.Ttl);
            parameters = parameters with { Options = parameters.Options with { Base = Cid.Parse(plan.Base), ExpireAt = expiry } };
        }

        await using var session = new DeltaProducer(peer, parameters, logger);
        var leaves = new StoredPieces(peer, spans).ListLeavesAsync(cancellationToken);
        var root = await ImportAsync(parameters, leaves, session, cancellationToken);
        await session.FinishAsync(cancellationToken);
        _hasSingleCopy = session.Session.HasSingleCopy;
        Existing = request.File is null ? session.Session.Existing.FirstOrDefault() : null;
        GatewayLog.Added(logger, root);
        return root;
    }

    /// <summary>Changes the folder or waits for further copies, and then notes that the upload is finished.</summary>
    public async Task<V1.ResumableResult> FinishAsync(Cid root, CancellationToken cancellationToken)
    {
        var result = new V1.ResumableResult { Cid = root.ToByteString() };
        if (request.File is { } file)
        {
            result.Cid = (await StoredPieces.FetchAsync(peer, root, [root], cancellationToken))[0].Links[0].Cid.ToByteString();
            var link = new LinkStep { Path = file.Path, Source = $"{root}/{id}", UnpinSource = true, NoReplace = file.NoReplace };
            var change = new ChangeFolderRequest { Folder = file.Folder, Message = file.Message, Format = file.Format, RequestId = id };
            change.Steps.Add(new FolderStep { Link = link, Conditions = { file.Conditions } });
            var changed = await folders.ChangeAsync(change, cancellationToken);
            result.Folder = Cid.Parse(changed.Cid).ToByteString();
            result.SingleCopy = changed.SingleCopy;
        }
        else
        {
            result.SingleCopy = _hasSingleCopy ?? await LacksSecondCopyAsync(root, cancellationToken);
        }

        await ContentApi.WaitForCopiesAsync(peer, [$"{root}"], request.Options.Wait, cancellationToken);
        var finished = new V1.FinishResumableRequest { Upload = id, Result = result };
        await peer.SendAsync(_deltas.FinishResumableAsync, finished, cancellationToken);
        return result;
    }

    /// <summary>Checks the place of a file as far as that is possible without reading its folder.</summary>
    public static void Validate(FolderFile? file, AddOptions? options)
    {
        if (file is null)
            return;
        if (options is not null)
            throw ApiStatus.InvalidArgument("options", "a file in a folder gets the options of the folder, so leave them out");
        if (file.Folder.Length == 0)
            throw ApiStatus.InvalidArgument("folder", "give the name of a folder");
        FolderInput.ParsePath(file.Path, "path");
        if (file.Path.EndsWith('/'))
            throw ApiStatus.InvalidArgument("path", "it names a directory: add the name of the file");
        ApiLimits.CheckFolderMessage(file.Message);
    }

    /// <summary>The wrapper has the random ID as its entry, so its pin is never one that the caller has for another reason.</summary>
    private static AddOptions ToOptions(FolderUpload plan, FolderFormat format) => new()
    {
        Pin = new() { Name = Model.FolderUploads.PinName, MinCopies = plan.ReplicationMin, MaxCopies = plan.ReplicationMax },
        Wrap = true,
        CidVersion = plan.CidVersion,
        Hash = plan.Hash,
        RawLeaves = plan.RawLeaves,
        Chunker = ImportProfile.Find(format.Profile)?.Chunker ?? format.Chunker,
        Trickle = format.Trickle,
    };

    private void Validate(string tusMetadata)
    {
        if (request.SizeBytes < 0)
            throw ApiStatus.InvalidArgument("size_bytes", "give the length of the file");
        if (request.CalculateSize() + tusMetadata.Length > MaxRequestBytes)
            throw ApiStatus.InvalidArgument("options", $"they may have {MaxRequestBytes} bytes; add larger metadata with UpdatePin");
        if (request.Options is { Car: true })
            throw ApiStatus.InvalidArgument("options.car", "a CAR file cannot be resumed: send it in several parts with the same root");
        if (request is { Options.Wrap: true, Filename: "" })
            throw ApiStatus.InvalidArgument("filename", "a wrapped file needs a name");
        Validate(request.File, request.Options);
    }

    private void ThrowIfTooManyBlocks(string chunker)
    {
        var leafBytes = chunker.Split('-') is ["size", var size]
            ? long.Parse(size, CultureInfo.InvariantCulture)
            : Chunker.DefaultChunkSize;
        if (request.SizeBytes / leafBytes > DeltaFormat.MaxBlocks - (DeltaFormat.MaxBlocks / 100))
        {
            var text = $"a resumable upload has at most {DeltaFormat.MaxBlocks} blocks: choose larger chunks, or make a plain upload";
            throw new Status(StatusCode.FailedPrecondition, text).ToException(ErrorCause.FullUploadNeeded);
        }
    }

    /// <summary>Pieces count against the quota even if they repeat a pin, so the file must fit as new content.</summary>
    private async Task ThrowIfOverQuotaAsync(CancellationToken cancellationToken)
    {
        if (CurrentCaller.Owner is not { } user)
            return;
        var pin = request.Options.Pin ?? new();
        var query = new PlanPinRequest { MinCopies = pin.MinCopies, MaxCopies = pin.MaxCopies, UploadBytes = request.SizeBytes };
        var plan = await peer.SendAsync(new OverviewService.OverviewServiceClient(peer.Consensus).PlanPinAsync, query, cancellationToken);
        if (plan.OnlyIfRepeated)
        {
            var text = $"{Denials.QuotaExceeded}{user} may not store another pin of {SizeText.Format(request.SizeBytes)}: remove pins "
                + "or unfinished uploads, or ask an administrator for more";
            throw new Status(StatusCode.PermissionDenied, text).ToException(ErrorCause.QuotaExceeded);
        }
    }

    private async Task<bool> LacksSecondCopyAsync(Cid root, CancellationToken cancellationToken)
    {
        var query = new V1.BlockAllocateRequest { Cid = root.ToByteString(), Options = CreateParameters().Options.ToMessage() };
        var status = await new Waits.PinStatusReader(peer).ReadAsync($"{root}", wait: null, cancellationToken);
        return peer.AddRequiresMinimum && status is { Found: true, GoodCopies: < SecondCopies.Promised }
            && (await peer.AllocateBlocksAsync(query, cancellationToken)).SecondCopy is not null;
    }

    private async Task<FolderUpload?> PlanFolderAsync(CancellationToken cancellationToken) => request.File is { } file
        ? await folders.PlanAsync(new() { Folder = file.Folder, Format = file.Format }, file, cancellationToken)
        : null;

    private AddParameters CreateParameters()
    {
        var parameters = ContentApi.ToParameters(request.Options);
        var options = parameters.Options;
        if (request.Options is { NameFromPath: true, Wrap: false } && options.Name.Length == 0)
            options = options with { Name = ContentApi.ToPinName(request.Filename) };

        // The name still leads to the folder's placement rule when the version at the beginning of the upload has been unpinned.
        return parameters with
        {
            Options = options with { BaseName = request.File?.Folder ?? "" },
            Shape = ImportProfile.Find(request.File?.Format?.Profile ?? "")?.Shape ?? parameters.Shape,
            UploadKey = id,
            Run = DeltaSources.CreateRun(id, trustsBase: false),
            Length = request.SizeBytes,
        };
    }

    /// <summary>Makes the blocks above the leaves. Without a session it only checks the options.</summary>
    private async Task<Cid> ImportAsync(
        AddParameters parameters, IAsyncEnumerable<FileLeaf> leaves, DeltaProducer? session, CancellationToken cancellationToken)
    {
        var name = request.File is not null ? id : parameters.Wrap ? request.Filename : "file";
        await using var stored = leaves.GetAsyncEnumerator(cancellationToken);
        ImportPart[] parts = [new(new EntryPaths().Add(name, false), ImportPartKind.File, Stream.Null) { Leaves = stored }];
        var unused = new Unused();
        var importer = new Importer(AddEndpoint.Options(parameters), (IBlockSink?)session ?? unused, unused);
        session?.Roots = importer.Roots;
        return await importer.RunAsync(parts.ToAsyncEnumerable(), cancellationToken);
    }

    private sealed class Unused : IBlockSink, IImportOutput
    {
        public ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken) => ValueTask.CompletedTask;

        public ValueTask WriteAsync(ImportOutput output, CancellationToken cancellationToken) => ValueTask.CompletedTask;
    }
}
