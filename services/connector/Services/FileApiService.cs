using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;
using KuboRpc;

namespace Cluster.Connector.Services;

/// <summary>The contract <c>FileService</c>.</summary>
public sealed class FileApiService(KuboClient kubo, IHostApplicationLifetime application) : FileService.FileServiceBase
{
    /// <inheritdoc/>
    public override Task ReadFile(
        ReadFileRequest request, IServerStreamWriter<ReadFileResponse> responseStream, ServerCallContext context) =>
        RunAsync(context, ended =>
        {
            return request.Car
                ? kubo.ReadCarAsync(request.Cid.ToCid(), SendAsync, ended)
                : kubo.ReadFileAsync(request.Cid.ToCid(), request.Path, request.Offset, request.Length, SendAsync, ended);

            Task SendAsync(ReadOnlyMemory<byte> part) =>
                responseStream.WriteAsync(new() { Data = UnsafeByteOperations.UnsafeWrap(part) }, ended);
        });

    /// <inheritdoc/>
    public override Task ListFiles(
        ListFilesRequest request, IServerStreamWriter<ListFilesResponse> responseStream, ServerCallContext context) =>
        RunAsync(context, async ended =>
        {
            await foreach (var (name, cid, type, size) in kubo.ListFilesAsync(request.Cid.ToCid(), request.Path, ended))
                await responseStream.WriteAsync(new() { Name = name, Cid = cid.ToByteString(), Type = type, Size = size }, ended);
        });

    // Kubo tells its errors apart by their texts only.
    private static Status? ToStatus(string message) => message switch
    {
        _ when message.Contains("no link named", StringComparison.Ordinal) => new(StatusCode.NotFound, message),
        "this dag node is a directory" => new(StatusCode.FailedPrecondition, "this is a directory: list it, or read it as a CAR"),
        _ => null,
    };

    private async Task RunAsync(ServerCallContext context, Func<CancellationToken, Task> read) =>
        await GrpcErrors.MapAsync(context, application, async ended =>
        {
            try
            {
                await read(ended);
                return true;
            }
            catch (KuboResponseException error) when (ToStatus(error.DaemonMessage ?? "") is { } status)
            {
                throw new RpcException(status);
            }
        });
}
