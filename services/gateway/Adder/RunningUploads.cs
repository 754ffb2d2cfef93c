using System.Collections.Concurrent;
using Google.Protobuf;

namespace Cluster.Gateway.Adder;

/// <summary>The state that the uploads of a gateway share. Thread-safe.</summary>
internal sealed class RunningUploads(TimeProvider timeProvider)
{
    private static readonly TimeSpan DropTtl = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<UploadPacer, (string? Owner, string Id)> _named = new();
    private readonly ConcurrentDictionary<ByteString, long> _droppedAt = new();

    /// <summary>Lets the sender of an upload ask for its progress, by an ID of its choice.</summary>
    public void Add(UploadPacer upload, string? owner, string id) => _named[upload] = (owner, id);

    public void Remove(UploadPacer upload) => _named.TryRemove(upload, out _);

    /// <summary>Returns the running requests of an upload. Its pieces can overlap.</summary>
    public IEnumerable<UploadPacer> Find(string? owner, string id) =>
        _named.Where(each => each.Value == (owner, id)).Select(static each => each.Key);

    public void NoteDropped(ByteString peer)
    {
        foreach (var expired in _droppedAt.Where(each => timeProvider.GetElapsedTime(each.Value) >= DropTtl))
            _droppedAt.TryRemove(expired);
        _droppedAt[peer] = timeProvider.GetTimestamp();
    }

    /// <summary>Returns whether an upload has dropped a peer in the last minute.</summary>
    public bool WasDropped(ByteString peer) => _droppedAt.TryGetValue(peer, out var at) && timeProvider.GetElapsedTime(at) < DropTtl;
}
