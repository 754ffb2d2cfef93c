using Cluster.Connector.Reading;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Services;

/// <summary>The contract <c>FileService</c>.</summary>
public sealed class FileApiService(KuboClient kubo, ShardedContentReader shards, IHostApplicationLifetime application)
    : FileService.FileServiceBase
{
    private static readonly Status IsDirectory =
        new(StatusCode.FailedPrecondition, "this is a directory: list it, name a file in it, or read it as an archive");

    /// <inheritdoc/>
    public override Task ReadFile(
        ReadFileRequest request, IServerStreamWriter<ReadFileResponse> responseStream, ServerCallContext context) =>
        RunAsync(context, request.Path, ended =>
        {
            return request.Sharded ? ReadShardedAsync(request, SendAsync, ended)
                : request.Car ? kubo.ReadCarAsync(request.Cid.ToCid(), SendAsync, ended)
                : request.Tar ? kubo.ReadTarAsync(request.Cid.ToCid(), request.Path, SendAsync, ended)
                : kubo.ReadFileAsync(request.Cid.ToCid(), request.Path, request.Offset, request.Length, SendAsync, ended);

            Task SendAsync(ReadOnlyMemory<byte> part) =>
                responseStream.WriteAsync(new() { Data = UnsafeByteOperations.UnsafeWrap(part) }, ended);
        });

    /// <inheritdoc/>
    public override Task ListFiles(
        ListFilesRequest request, IServerStreamWriter<ListFilesResponse> responseStream, ServerCallContext context) =>
        RunAsync(context, request.Path, async ended =>
        {
            await foreach (var (name, cid, type, size) in kubo.ListFilesAsync(request.Cid.ToCid(), request.Path, ended))
                await responseStream.WriteAsync(new() { Name = name, Cid = cid.ToByteString(), Type = type, Size = size }, ended);
        });

    /// <inheritdoc/>
    public override async Task<StatFileResponse> StatFile(StatFileRequest request, ServerCallContext context)
    {
        var response = new StatFileResponse();
        await RunAsync(context, request.Path, async ended =>
        {
            try
            {
                var (cid, isDirectory, size, dagSize) = await kubo.StatFileAsync(request.Cid.ToCid(), request.Path, ended);
                response = new() { Cid = cid.ToByteString(), Directory = isDirectory, Size = size, DagSize = dagSize };
            }
            catch (KuboResponseException error) when (request.Path.Length == 0 && error.Cause == KuboErrorCause.NotUnixFs)
            {
                // The empty response says so.
            }
        });
        return response;
    }

    private static Status? ToStatus(KuboErrorCause cause, string path) => cause switch
    {
        KuboErrorCause.PathNotFound => new(StatusCode.NotFound, $"the pin has no file or directory \"{path}\""),
        KuboErrorCause.IsDirectory => IsDirectory,
        KuboErrorCause.NotUnixFs => new(StatusCode.FailedPrecondition, "this is neither a file nor a directory: read the pin as a CAR"),
        _ => null,
    };

    private async Task ReadShardedAsync(ReadFileRequest request, Func<ReadOnlyMemory<byte>, Task> send, CancellationToken cancellationToken)
    {
        var entry = request.Cid.ToCid();
        if (!request.Car)
        {
            (entry, var isDirectory, _, _) = await kubo.StatFileAsync(entry, request.Path, cancellationToken);
            if (isDirectory && !request.Tar)
                throw IsDirectory.ToException(ErrorCause.IsDirectory);
        }

        try
        {
            await shards.ReadAsync(request, entry, send, cancellationToken);
        }
        catch (Exception error) when (error is InvalidDataException or IpldDecodeException or IOException)
        {
            var code = error is IOException ? StatusCode.Unavailable : StatusCode.FailedPrecondition;
            throw new RpcException(new(code, $"could not read the content: {error.Message}"));
        }
    }

    private async Task RunAsync(ServerCallContext context, string path, Func<CancellationToken, Task> read) =>
        await GrpcErrors.MapAsync(context, application, async ended =>
        {
            try
            {
                await read(ended);
                return true;
            }
            catch (KuboResponseException error) when (ToStatus(error.Cause, path) is { } status)
            {
                throw status.ToException(GrpcErrors.GetCause(error));
            }
            catch (KuboUnreachableException error)
            {
                var message = $"the IPFS daemon of this peer does not answer; start it, or read through another peer: {error.Message}";
                throw new RpcException(new(StatusCode.Unavailable, message));
            }
        });
}
