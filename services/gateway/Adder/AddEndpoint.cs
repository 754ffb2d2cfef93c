using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Cluster.Gateway.Access;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Folders;
using Cluster.Gateway.Http;
using Cluster.Gateway.Rest;
using Cluster.Model;
using Grpc.Core;
using Ipld;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Adder;

/// <summary>
/// Serves <c>POST /add</c>: converts an upload to blocks while it is received, sends the blocks to the IPFS daemons of the allocated peers,
/// and pins the roots.
/// </summary>
internal sealed class AddEndpoint(ServiceClients peer, ILogger logger)
{
    public IEnumerable<Route> Routes => [new("POST", "/add", Permission.WritePins, HandleAsync)];

    private async ValueTask HandleAsync(RequestContext exchange)
    {
        string? contentType = exchange.RequestHeaders.ContentType;
        if (!MultipartReader.TryGetBoundary(contentType, out string boundary, out string error))
        {
            await exchange.SendErrorAsync(400, error);
            return;
        }

        if (!AddParameters.TryParse(exchange.Query, GoTime.Now(peer.Time), out AddParameters parameters, out error))
        {
            await exchange.SendErrorAsync(400, ErrorCause.InvalidAddOption, error);
            return;
        }

        await AddAsync(exchange, parameters, boundary, ApiJsonWriter.Write);
    }

    /// <summary>Adds the upload and writes the added files to the response.</summary>
    public async ValueTask AddAsync(RequestContext exchange, AddParameters parameters, string boundary, AddedOutputWriter write)
    {
        using var open = peer.OpenUploads.BeginRequest(peer.Time);
        await exchange.BeginUploadAsync();
        GatewayLog.Adding(logger, exchange.LoggedTarget);
        using AddResponse response = AddResponse.Create(exchange, parameters, write);
        await response.BeginAsync();
        ApiError? failure = await AddAsync(exchange, parameters, boundary, response);
        if (failure is not null) GatewayLog.AddFailed(logger, failure.Message);
        await response.EndAsync(failure);
    }

    /// <summary>Adds and pins the upload. Returns the error for the client, or null.</summary>
    private async ValueTask<ApiError?> AddAsync(RequestContext exchange, AddParameters parameters, string boundary, AddResponse response)
    {
        CancellationToken cancellationToken = exchange.Aborted;
        parameters = parameters with { Length = exchange.RequestHeaders.ContentLength ?? 0 };
        if (parameters.Push is { } given)
        {
            CurrentCaller.Value = FolderApi.GetCaller(given.Owner);
            parameters = await PushPlanner.PlanAsync(peer, parameters, given, cancellationToken);
        }

        IBlockProducer producer = parameters switch
        {
            { Delta: DeltaPart.Root, Push: { Creates: false } push } => new PushProducer(peer, parameters, push, logger),
            { Delta: DeltaPart.Root } => new DeltaProducer(peer, parameters, logger),
            { Delta: DeltaPart.Piece } => new PieceProducer(peer, parameters, logger),
            { Shard: true } => new ShardProducer(peer, parameters, response, logger),
            _ => new DagProducer(peer, parameters, logger),
        };
        await using (producer)
        {
            try
            {
                using var reader = new MultipartReader(exchange.Body.AsStream(leaveOpen: true), boundary)
                {
                    BeforeRead = response.FlushAsync,
                };
                using WholeDagCheck? check = parameters.MustBeWhole ? new(producer) : null;
                ImportOptions options = Options(parameters) with { OnSectionBytes = exchange.ReserveMessage };
                var importer = new Importer(options, (IBlockSink?)check ?? producer, new Outputs(producer, response));
                producer.Roots = importer.Roots;
                await importer.RunAsync(PartsAsync(reader, parameters.KeepsAttributes, cancellationToken), cancellationToken);
                await response.FlushAsync(cancellationToken);
                check?.ThrowIfIncomplete(importer.Roots);
                await producer.FinishAsync(cancellationToken);
                response.HasSingleCopy = producer.Session.HasSingleCopy;
                response.Existing = producer.Session.Existing;
                if (parameters is { Delta: DeltaPart.Root, Push: not null })
                {
                    response.Change = (producer as PushProducer)?.Change
                        ?? await FolderCreator.DescribeAsync(peer, producer.Session, importer.Roots[0], cancellationToken);
                }

                foreach (Cid root in parameters.Delta == DeltaPart.Piece ? [] : importer.Roots) GatewayLog.Added(logger, root);
                return null;
            }
            catch (RpcException error) when (!exchange.HasStarted && error.GetCause().IsDenial())
            {
                // The server sends it with the status of a denied pin.
                throw;
            }
            catch (Exception error) when (!cancellationToken.IsCancellationRequested && GetErrorMessage(error) is { } message)
            {
                exchange.SetCause(GetCause(error), error.GetFacts());
                return new ApiError(GetStatus(exchange, error), message);
            }
            catch (LimitException error) when (exchange.HasStarted)
            {
                return new ApiError(error.Status, error.Message);
            }
        }
    }

    private static int GetStatus(RequestContext exchange, Exception error) => error switch
    {
        // The IPFS proxy reports every failed command with 500, as Kubo does.
        _ when exchange.Errors is not RestErrors => 500,
        _ when error.GetCause() == ErrorCause.BlocksMissing => 409,
        RpcException rpc => RestErrors.GetStatus(exchange, rpc),
        AddException { IsMistake: false } => 500,
        _ => 400,
    };

    internal static ErrorCause GetCause(Exception error) => error switch
    {
        ImportException { Kind: ImportErrorKind.InvalidOption } => ErrorCause.InvalidAddOption,
        ImportException { Kind: ImportErrorKind.NotACarFile } => ErrorCause.NotACarFile,
        CarException { IsTruncated: true } or MultipartException { IsTruncated: true } => ErrorCause.UploadTruncated,
        _ => error.GetCause(),
    };

    /// <summary>Returns the error text for an invalid upload or a cluster error; null for unexpected exceptions.</summary>
    internal static string? GetErrorMessage(Exception error) => error switch
    {
        RpcException rpc => RestErrors.MessageFor(rpc),
        AddException or MultipartException or ImportException or CidFormatException or MultihashException or CarException or IpldDecodeException => error.Message,
        _ => null,
    };

    internal static ImportOptions Options(AddParameters parameters) => new()
    {
        Trickle = parameters.Trickle,
        Chunker = parameters.Chunker,
        RawLeaves = parameters.RawLeaves,
        CidVersion = parameters.CidVersion,
        HashFunction = parameters.Hash,
        WrapWithDirectory = parameters.Wrap,
        Progress = parameters.Progress,
        NoCopy = parameters.NoCopy,
        Car = parameters.Car,
        Shape = parameters.Shape,
        FollowsKubo = parameters.FollowsKubo,
        OmitsUnlinkedDirectory = !parameters.Shard && !parameters.NoPin,
    };

    private static async IAsyncEnumerable<ImportPart> PartsAsync(
        MultipartReader reader, bool keepsAttributes, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        while (await reader.NextAsync(cancellationToken) is { } part)
        {
            // v1.1.6 crashes here.
            if (!part.HasDisposition) throw new MultipartException("multipart: part without Content-Disposition");
            ImportPartKind kind = part.Kind switch
            {
                MultipartPartKind.Directory => ImportPartKind.Directory,
                MultipartPartKind.Symlink => ImportPartKind.Symlink,
                _ => ImportPartKind.File,
            };
            yield return new ImportPart("/" + part.Path, kind, part.Body, part.AbsolutePath.Length > 0 ? part.AbsolutePath : null)
            {
                Attributes = keepsAttributes ? part.ReadAttributes() : default,
            };
        }
    }

    /// <summary>Adds the allocated peers to the output of the importer, except to progress reports.</summary>
    private sealed class Outputs(IBlockProducer producer, AddResponse response) : IImportOutput
    {
        public ValueTask WriteAsync(ImportOutput output, CancellationToken cancellationToken) => response.WriteAsync(
            new AddedOutput
            {
                Name = output.Name,
                Cid = output.Cid,
                Bytes = output.Bytes,
                Size = output.Size,
                Allocations = output.Cid.IsDefined ? producer.Session.AllocatedPeers : null,
            }, cancellationToken);
    }
}
