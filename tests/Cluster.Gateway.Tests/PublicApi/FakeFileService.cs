using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;

namespace Cluster.Gateway.Tests.PublicApi;

/// <summary>A connector in which every pin is the same directory of files, or the file with the empty path.</summary>
internal sealed class FakeFileService : FileService.FileServiceBase
{
    public Dictionary<string, byte[]> Contents { get; } = [];

    /// <summary>Whether reads fail after their first byte.</summary>
    public bool BreaksOff { get; set; }

    public override Task<StatFileResponse> StatFile(StatFileRequest request, ServerCallContext context) => Task.FromResult(
        new StatFileResponse { Cid = request.Cid, Directory = IsDirectory(request.Path), Size = (ulong)Find(request.Path).Length });

    public override async Task ReadFile(
        ReadFileRequest request, IServerStreamWriter<ReadFileResponse> responseStream, ServerCallContext context)
    {
        if (request is { Tar: false, Car: false } && IsDirectory(request.Path))
            throw new RpcException(new(StatusCode.FailedPrecondition, "this is a directory"));
        var rest = request.Tar ? "tar"u8.ToArray() : request.Car ? "car"u8.ToArray() : Find(request.Path).Skip((int)request.Offset);
        foreach (var value in request.Length > 0 ? rest.Take((int)request.Length) : rest)
        {
            await responseStream.WriteAsync(new() { Data = ByteString.CopyFrom(value) });
            if (BreaksOff)
                throw new RpcException(new(StatusCode.DataLoss, "lost"));
        }
    }

    private bool IsDirectory(string path) => path == "" && !Contents.ContainsKey(path);

    private byte[] Find(string path) =>
        IsDirectory(path) ? [] : Contents.GetValueOrDefault(path) ?? throw new RpcException(new(StatusCode.NotFound, "no such file"));
}
