using System.Text;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Adder;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Gateway.PublicApi.Uploads;
using Cluster.Gateway.PublicApi.Waits;
using Cluster.Hosting.PublicApi;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Ipld;
using Microsoft.Extensions.Logging;
using AddResponse = Cluster.Contracts.Api.V1.AddResponse;

namespace Cluster.Gateway.PublicApi.Content;

/// <summary>The handlers of <see cref="ContentService"/>.</summary>
internal sealed class ContentApi(ServiceClients peer, ContentLinks links, ILogger logger) : ContentService.ContentServiceBase
{
    private const int MaxPathNameLength = 255;

    private readonly ContentReader _reader = new(peer);

    /// <summary>The resumable uploads, which the peer shares with tus so that the requests of both take turns.</summary>
    public ResumableUploads Resumables { get => field ??= new(peer, new(peer, logger), logger, CancellationToken.None); init; }

    public ApiService Service => new(ContentService.Descriptor, binder => ContentService.BindService(binder, this));

    public override async Task<AddResponse> Add(IAsyncStreamReader<AddRequest> requestStream, ServerCallContext context)
    {
        var cancellationToken = context.CancellationToken;
        using var open = peer.OpenUploads.BeginRequest(peer.Time);
        await context.GetRequest().BeginUploadAsync();
        if (!await requestStream.MoveNext(cancellationToken))
            throw ApiStatus.InvalidArgument("path", "there is nothing to add");
        if (requestStream.Current is { Upload.Length: > 0 } first)
        {
            var request = context.GetRequest();
            var bytes = ResumedAddReader.ReadAsync(requestStream, cancellationToken);
            var body = new UploadBody(first.Offset, Length: 0, bytes, request.CloseConnection, request.AccessEnded);
            return new() { Upload = await Resumables.AppendAsync(first.Upload, body, cancellationToken) };
        }

        var options = requestStream.Current.Options ?? new();
        var roots = await ImportAsync(requestStream, options, context.GetRequest(), cancellationToken);
        await WaitForCopiesAsync(peer, roots.Select(root => root.Cid), options.Wait, cancellationToken);
        return new AddResponse { Roots = { roots } };
    }

    public override async Task ReadContent(
        ReadContentRequest request, IServerStreamWriter<ReadContentResponse> responseStream, ServerCallContext context)
    {
        ContentReader.Validate(request);
        var target = await _reader.FindAsync(request.Cid, request.Path, context.CancellationToken);
        await context.GetRequest().BeginReadAsync(request.Length);
        await foreach (var part in _reader.ReadAsync(target, request, context.CancellationToken))
            await responseStream.WriteAsync(new() { Data = part.Data }, context.CancellationToken);
    }

    public override async Task ReadNodes(
        ReadNodesRequest request, IServerStreamWriter<ReadNodesResponse> responseStream, ServerCallContext context)
    {
        var wanted = NodeReader.Parse(request);
        var target = await _reader.FindAsync(request.Cid, path: "", context.CancellationToken);
        await context.GetRequest().BeginReadAsync();
        await foreach (var nodes in new NodeReader(peer).ReadAsync(target.Root, wanted, context.CancellationToken))
            await responseStream.WriteAsync(nodes, context.CancellationToken);
    }

    public override async Task ListDirectory(
        ListDirectoryRequest request, IServerStreamWriter<ContentEntry> responseStream, ServerCallContext context)
    {
        var (cid, path, query) = ListingRequest.Parse(request);
        var target = await _reader.FindAsync(cid, path, context.CancellationToken);
        await context.GetRequest().BeginReadAsync();
        await foreach (var entry in _reader.ListAsync(target, query, context.CancellationToken))
            await responseStream.WriteAsync(entry, context.CancellationToken);
    }

    public override async Task SearchFiles(
        SearchFilesRequest request, IServerStreamWriter<SearchFilesResponse> responseStream, ServerCallContext context)
    {
        var search = new FileSearch(peer, request);
        await context.GetRequest().BeginListAsync();
        await search.WriteAsync(responseStream, context.CancellationToken);
    }

    public override async Task<ContentInfo> GetContentInfo(GetContentInfoRequest request, ServerCallContext context)
    {
        var target = await _reader.FindAsync(request.Cid, request.Path, context.CancellationToken);
        return await _reader.DescribeAsync(target, context.CancellationToken);
    }

    public override async Task<ContentLink> CreateContentLink(CreateContentLinkRequest request, ServerCallContext context)
    {
        var target = await _reader.FindAsync(request.Cid, request.Path, context.CancellationToken);
        var info = await _reader.DescribeAsync(target, context.CancellationToken);
        var read = new ReadContentRequest
        {
            Cid = target.Root.ToString(),
            Path = target.Path,
            Tar = info.Type == EntryType.Directory,
            Car = info.Type == EntryType.Unspecified,
        };
        var (secret, expires) = links.Add(read, CurrentCaller.Value, context.GetRequest().AccessEnded);
        return new() { Url = ContentRoutes.GetLinkUrl(target, secret), ExpireTime = expires.ToTimestamp(), Info = info };
    }

    public override async Task ListKnownBlocks(
        ListKnownBlocksRequest request, IServerStreamWriter<KnownBlocks> responseStream, ServerCallContext context)
    {
        await context.GetRequest().BeginListAsync();
        CurrentCaller.Value = Folders.FolderApi.GetCaller(request.Owner);
        await new KnownBlockWriter(new(peer, logger)).WriteAsync(request, responseStream, context.CancellationToken);
    }

    /// <summary>Waits for the copies that an add has asked for beyond the minimum.</summary>
    internal static async Task WaitForCopiesAsync(
        ServiceClients peer, IEnumerable<string> roots, PinWait? wait, CancellationToken cancellationToken)
    {
        if (wait is null)
            return;
        var statuses = await new PinStatusReader(peer).ReadAsync(roots, wait, cancellationToken);
        if (statuses.Values.Select(status => PinStatusReader.GetError(status, wait)).FirstOrDefault(e => e is not null) is { } error)
            throw error;
    }

    internal static string ToPinName(string path) => string.Concat(path.EnumerateRunes().Take(MaxPathNameLength));

    internal static AddParameters ToParameters(AddOptions options)
    {
        if (options.Pin is { Direct: true })
            throw ApiStatus.InvalidArgument("options.pin.direct", "added content is pinned whole");
        var pin = ApiPinMapper.ToMessage(options.Pin);
        ApiLimits.ValidateWait(options.Wait, pin);
        return new AddParameters
        {
            Options = pin.ToModel() with { HasDefaultName = pin.Name.Length == 0 },
            Car = options.Car,
            Wrap = options.Wrap,
            CidVersion = options.CidVersion,
            RawLeaves = options.HasRawLeaves ? options.RawLeaves : options.CidVersion > 0,
            Chunker = options.Chunker,
            Hash = options.Hash.Length > 0 ? options.Hash : "sha2-256",
            Trickle = options.Trickle,
            Length = Math.Max(0, options.SizeBytes),
        };
    }

    private async Task<AddedRoot[]> ImportAsync(
        IAsyncStreamReader<AddRequest> requests, AddOptions add, RequestContext request, CancellationToken cancellationToken)
    {
        var parameters = ToParameters(add);
        await using var reader = new AddRequestReader(requests);
        await using var session = new DagProducer(peer, parameters, logger);
        var output = new RootCollector(session);
        try
        {
            // Only the request to an upload URL has a limit.
            var limit = request.Features.Get<StoredBytesLimit>();
            var options = AddEndpoint.Options(parameters) with { OnSectionBytes = request.ReserveMessage };
            var importer = new Importer(options, limit?.Guard(session) ?? session, output);
            session.Roots = importer.Roots;
            await importer.RunAsync(reader.ReadPartsAsync(cancellationToken), cancellationToken);
            await reader.CompleteAsync(cancellationToken);
            if (add is { NameFromPath: true, Wrap: false, Car: false } && parameters.Options.Name.Length == 0)
            {
                // Entries with the same content are one pin, which gets the first name.
                foreach (var (root, entry) in session.Roots.Zip(output.Last.Values))
                    session.Names.TryAdd(root, ToPinName(entry.Name));
            }

            limit?.ThrowIfExceeded(session.Roots.Distinct().Count(), session.Names.Values.Sum(Encoding.UTF8.GetByteCount));
            await session.FinishAsync(cancellationToken);
        }
        catch (Exception error) when (error is not RpcException && AddEndpoint.GetErrorMessage(error) is { } message)
        {
            GatewayLog.AddFailed(logger, message);
            var cause = AddEndpoint.GetCause(error) is not ErrorCause.Unspecified and var known ? known : ErrorCause.AddFailed;
            var status = new Status(error is AddException ? StatusCode.Aborted : StatusCode.InvalidArgument, message);
            throw ApiStatus.WithDetails(status.ToException(cause).WithFacts(error.GetFacts()));
        }

        foreach (var root in session.Roots)
            GatewayLog.Added(logger, root);

        // A visitor of an upload URL must not learn the labels of the signer's pins.
        var visitor = request.Features.Get<Visitor>();
        var existing = session.Session.Existing.ToDictionary(static pin => pin.Cid);
        return [.. session.Roots.Zip(output.Last.Values, ToRoot)];

        AddedRoot ToRoot(Cid cid, ImportOutput entry) => new()
        {
            Path = parameters.Wrap ? "" : entry.Name,
            Cid = cid.ToString(),
            SizeBytes = (long)entry.Size,
            Existed = visitor is not { SeesExistingPins: false } && existing.ContainsKey($"{cid}"),
            Existing = visitor is null ? existing.GetValueOrDefault($"{cid}") : null,
            SingleCopy = session.Session.HasSingleCopy,
        };
    }

    /// <summary>Keeps the last output of each top-level entry, which is that of its root.</summary>
    private sealed class RootCollector(IBlockProducer session) : IImportOutput
    {
        public SortedList<int, ImportOutput> Last { get; } = [];

        public ValueTask WriteAsync(ImportOutput output, CancellationToken cancellationToken)
        {
            Last[session.Roots.Count] = output;
            return ValueTask.CompletedTask;
        }
    }
}
