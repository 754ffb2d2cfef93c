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
    private readonly ConcurrentDictionary<Request, bool> _requests = new();

    /// <summary>Counts the request of a client until the result is disposed of, so that a drain of this peer waits for it.</summary>
    public IDisposable BeginRequest(TimeProvider timeProvider)
    {
        var request = new Request(this, timeProvider);
        _requests[request] = true;
        return request;
    }

    public void Add(ByteString id) => _ids[id] = true;

    public void Remove(ByteString id) => _ids.TryRemove(id, out _);

    public override Task<OpenUploads> ListOpenUploads(Empty request, ServerCallContext context)
    {
        var open = new OpenUploads { UploadIds = { _ids.Keys } };
        if (_requests.Max(static each => (TimeSpan?)each.Key.Age) is { } oldest)
            open.OldestRequestMillis = (long)oldest.TotalMilliseconds;
        return Task.FromResult(open);
    }

    private sealed class Request(OpenUploadList list, TimeProvider timeProvider) : IDisposable
    {
        private readonly long _started = timeProvider.GetTimestamp();

        public TimeSpan Age => timeProvider.GetElapsedTime(_started);

        public void Dispose() => list._requests.TryRemove(this, out _);
    }
}
