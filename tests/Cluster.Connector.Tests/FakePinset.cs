using System.Collections.Concurrent;
using Cluster.Connector.Uploads;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;
using Ipld;

namespace Cluster.Connector.Tests;

internal sealed class FakePinset : IPinsetReader
{
    public ConcurrentDictionary<Cid, PinRecord> Records { get; } = new();

    /// <summary>Whether the local pins are first fetches that were rejected for their size.</summary>
    public bool HasRejectedFetches { get; set; }

    public bool AllowsDeletion { get; set; } = true;

    /// <summary>The report of every sender; null while they are off.</summary>
    public ByteString[]? OpenUploads { get; set; } = [];

    /// <summary>Answers in place of <see cref="OpenUploads"/>.</summary>
    public Func<ByteString, OpenUploads>? Report { get; set; }

    public List<RecoverUploadsRequest> Recoveries { get; } = [];

    public bool IsFollower { get; set; }

    public bool IsDown { get; set; }

    public IReadOnlyList<Cid> Expedited { get; private set; } = [];

    public Task ExpediteAsync(IReadOnlyList<Cid> roots, CancellationToken cancellationToken) => Task.FromResult(Expedited = roots);

    public Task<PinRecord?> GetAsync(Cid cid, CancellationToken cancellationToken) =>
        IsDown ? throw new RpcException(new Status(StatusCode.Unavailable, "down")) : Task.FromResult(Records.GetValueOrDefault(cid));

    public IAsyncEnumerable<(Cid Root, bool IfWhole)> ListUnpinnedRootsAsync(bool isOrdered, CancellationToken cancellationToken) =>
        Records.Keys.ToAsyncEnumerable().Where(async (cid, token) => await GetAsync(cid, token) is { IsLocal: true })
        .Select(cid => (cid, HasRejectedFetches));

    public IAsyncEnumerable<(Cid Root, bool IfWhole)> ListKeptRootsAsync(CancellationToken cancellationToken) =>
        ListUnpinnedRootsAsync(isOrdered: false, cancellationToken);

    public Task<OpenUploads> SettleAsync(SettleUploadsRequest request, CancellationToken cancellationToken) =>
        Report is not null ? Task.FromResult(Report(request.Peer))
        : OpenUploads is { } open ? Task.FromResult(new OpenUploads { UploadIds = { open } })
        : throw new RpcException(new Status(StatusCode.Unavailable, "off"));

    public Task<IReadOnlyList<Cid>> RecoverAsync(RecoverUploadsRequest request, CancellationToken cancellationToken)
    {
        Recoveries.Add(request);
        return Task.FromResult<IReadOnlyList<Cid>>(IsFollower ? [.. request.Uploads.Select(static upload => upload.Root.ToCid())] : []);
    }

    public Task<NoteUploadsResponse> NoteUploadsAsync(NoteUploadsRequest request, CancellationToken cancellationToken) =>
        Task.FromResult(new NoteUploadsResponse());

    public Task NoteCollectionAsync(string failure, CancellationToken cancellationToken) => Task.CompletedTask;

    public Task<string?> FindSpaceUseAsync(CancellationToken cancellationToken) => Task.FromResult<string?>(null);

    public Task<IReadOnlyList<Cid>> JudgeAsync(JudgeUploadsRequest request, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<Cid>>(AllowsDeletion ? [.. request.Uploads.Select(static upload => upload.Root.ToCid())] : []);
}
