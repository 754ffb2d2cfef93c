using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Adder;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Gateway.PublicApi.Pins;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using Microsoft.Extensions.Logging;
using AddResponse = Cluster.Contracts.Api.V1.AddResponse;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Gateway.PublicApi.Content;

/// <summary>The handlers of <see cref="ContentService"/>.</summary>
internal sealed class ContentApi(ServiceClients peer, ILogger logger) : ContentService.ContentServiceBase
{
    private const int FirstCopyTimeoutSeconds = 10;

    public ApiService Service => new(ContentService.Descriptor, binder => ContentService.BindService(binder, this), new()
    {
        [nameof(Add)] = Permission.WritePins,
        [nameof(ReadContent)] = Permission.ReadOwnPins,
        [nameof(ListDirectory)] = Permission.ReadOwnPins,
    });

    public override async Task<AddResponse> Add(IAsyncStreamReader<AddRequest> requestStream, ServerCallContext context)
    {
        var cancellationToken = context.CancellationToken;
        await context.GetRequest().BeginUploadAsync();
        if (!await requestStream.MoveNext(cancellationToken))
            throw ApiStatus.InvalidArgument("path", "there is nothing to add");
        var options = requestStream.Current.Options ?? new();
        var roots = await ImportAsync(requestStream, ToParameters(options), context.GetRequest().ReserveMessage, cancellationToken);
        if (options.Wait is { } wait)
        {
            var statuses = await new PinStatusReader(peer).ReadAsync(roots.Select(root => root.Cid), wait, cancellationToken);
            if (statuses.Values.Select(status => PinStatusReader.GetError(status, wait)).FirstOrDefault(e => e is not null) is { } error)
                throw error;
        }

        return new AddResponse { Roots = { roots } };
    }

    public override async Task ReadContent(
        ReadContentRequest request, IServerStreamWriter<ReadContentResponse> responseStream, ServerCallContext context)
    {
        if (request.Offset < 0 || request.Length < 0)
            throw ApiStatus.InvalidArgument(request.Offset < 0 ? "offset" : "length", "it cannot be negative");
        if (request.Car && request is not { Path: "", Offset: 0, Length: 0 })
            throw ApiStatus.InvalidArgument("car", "a CAR holds the whole pin: leave out path, offset and length");
        var read = new V1.ReadFileRequest
        {
            Path = string.Join('/', EntryPaths.Split(request.Path)),
            Cid = await FindPinAsync(request.Cid, context.CancellationToken),
            Offset = request.Offset,
            Length = request.Length,
            Car = request.Car,
        };
        await RelayAsync(call => peer.Files.ReadFile(read, call), part => new() { Data = part.Data }, responseStream, context);
    }

    public override async Task ListDirectory(
        ListDirectoryRequest request, IServerStreamWriter<ContentEntry> responseStream, ServerCallContext context)
    {
        var list = new V1.ListFilesRequest
        {
            Path = string.Join('/', EntryPaths.Split(request.Path)),
            Cid = await FindPinAsync(request.Cid, context.CancellationToken),
        };
        await RelayAsync(call => peer.Files.ListFiles(list, call), ToEntry, responseStream, context);
    }

    private static ContentEntry ToEntry(V1.ListFilesResponse entry) => new()
    {
        Name = entry.Name,
        Cid = ApiFields.FormatCid(entry.Cid),
        SizeBytes = (long)entry.Size,
        Type = (UnixFsType)entry.Type switch
        {
            UnixFsType.Directory or UnixFsType.HamtShard => EntryType.Directory,
            UnixFsType.Symlink => EntryType.Symlink,
            _ => EntryType.File,
        },
    };

    private static AddParameters ToParameters(AddOptions options)
    {
        if (options.Pin is { Direct: true })
            throw ApiStatus.InvalidArgument("options.pin.direct", "added content is pinned whole");
        var pin = ApiPinMapper.ToMessage(options.Pin);
        PinStatusReader.Validate(options.Wait, pin);
        return new AddParameters
        {
            Options = pin.ToModel(),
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
        IAsyncStreamReader<AddRequest> requests, AddParameters parameters, Action<long> reserve, CancellationToken cancellationToken)
    {
        await using var reader = new AddRequestReader(requests);
        await using var session = new SingleDagService(peer, parameters, logger);
        var output = new RootCollector(session);
        try
        {
            var importer = new Importer(AddEndpoint.Options(parameters) with { OnSectionBytes = reserve }, session, output);
            session.Roots = importer.Roots;
            await importer.RunAsync(reader.ReadPartsAsync(cancellationToken), cancellationToken);
            await reader.CompleteAsync(cancellationToken);
            await session.FinishAsync(cancellationToken);
        }
        catch (Exception error) when (error is not RpcException && AddEndpoint.GetErrorMessage(error) is { } message)
        {
            GatewayLog.AddFailed(logger, message);
            throw ApiStatus.Create(error is AddException ? StatusCode.Aborted : StatusCode.InvalidArgument, "ADD_FAILED", message);
        }

        foreach (var root in session.Roots)
            GatewayLog.Added(logger, root);
        return [.. session.Roots.Zip(output.Last.Values, ToRoot)];

        AddedRoot ToRoot(Cid cid, ImportOutput entry) =>
            new() { Path = parameters.Wrap ? "" : entry.Name, Cid = cid.ToString(), SizeBytes = (long)entry.Size };
    }

    /// <summary>Requires a pin that the caller may see. Otherwise the API would be an open IPFS gateway.</summary>
    private async Task<ByteString> FindPinAsync(string cid, CancellationToken cancellationToken)
    {
        var result = await peer.CallAsync(new() { Allocation = new() { Cid = ApiFields.ParseCid(cid, "cid") } }, cancellationToken);

        // A read fetches what the cluster lacks, and no quota would count that.
        if (CurrentCaller.Owner is not null)
        {
            var wait = new PinWait { Copies = 1, Timeout = new() { Seconds = FirstCopyTimeoutSeconds } };
            await new PinStatusReader(peer).ReadAsync(cid, wait, cancellationToken);
        }

        return result.Pin.Cid;
    }

    private async Task RelayAsync<TSource, T>(
        Func<CallOptions, AsyncServerStreamingCall<TSource>> open,
        Func<TSource, T> convert,
        IServerStreamWriter<T> responses,
        ServerCallContext context)
    {
        await context.GetRequest().BeginUploadAsync();
        var (call, hasMessage) = await peer.OpenAsync(context.Method, open, ServiceClients.ListDeadline, context.CancellationToken);
        using (call)
        {
            for (; hasMessage; hasMessage = await call.ResponseStream.MoveNext(context.CancellationToken))
                await responses.WriteAsync(convert(call.ResponseStream.Current), context.CancellationToken);
        }
    }

    /// <summary>Keeps the last output of each top-level entry, which is that of its root.</summary>
    private sealed class RootCollector(ClusterDagService session) : IImportOutput
    {
        public SortedList<int, ImportOutput> Last { get; } = [];

        public ValueTask WriteAsync(ImportOutput output, CancellationToken cancellationToken)
        {
            Last[session.Roots.Count] = output;
            return ValueTask.CompletedTask;
        }
    }
}
