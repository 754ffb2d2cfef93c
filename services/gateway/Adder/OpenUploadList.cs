using System.Collections.Concurrent;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;

namespace Cluster.Gateway.Adder;

/// <summary>
/// The uploads that this gateway may still commit. Their destinations delete no copy of the content meanwhile. The list needs no file,
/// because a restart ends every upload. Thread-safe.
/// </summary>
internal sealed class OpenUploadList : OpenUploadService.OpenUploadServiceBase
{
    private readonly ConcurrentDictionary<ByteString, bool> _ids = new();

    public void Add(ByteString id) => _ids[id] = true;

    public void Remove(ByteString id) => _ids.TryRemove(id, out _);

    public override Task<OpenUploads> ListOpenUploads(Empty request, ServerCallContext context) =>
        Task.FromResult(new OpenUploads { UploadIds = { _ids.Keys } });
}
