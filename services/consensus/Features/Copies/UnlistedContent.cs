using Cluster.Consensus.Replication;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.Workers;
using Cluster.Model.PinningService;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Finds what holds space on the local peer although neither <c>pin ls</c> nor the tracker's list shows it. Thread-safe.</summary>
internal sealed class UnlistedContent(
    IConsensus consensus, LocalPeer local, V1.Connector.ConnectorClient connector, TimeProvider timeProvider)
{
    private static readonly TimeSpan FilesTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Returns the entry for the local parts of unfinished uploads, with CIDs of up to so many bytes; null without any.</summary>
    public SpareGroup? FindUploads(long cidBytes)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        var parts = snapshot.Uploads.List().Where(static upload => !upload.IsReceipt)
            .SelectMany(static upload => upload.Parts, static (upload, part) => (upload.Key, Part: part))
            .Where(each => snapshot.Find(each.Part.Cid) is { } pin && !pin.IsRemoteFor(local.Id)).ToList();
        if (parts.Count == 0)
            return null;
        var ids = parts.Select(static each => each.Key.Id).Distinct().ToList();
        var requests = parts.Select(static each => each.Part).DistinctBy(static part => part.Cid).ToList();
        var end = parts.Max(static each => UploadPiece.GetExpiry(each.Part));
        return new()
        {
            Reason = SpareReason.UnfinishedUpload,
            Message = ids.Count == 1
                ? "an unfinished upload can still be continued"
                : $"{ids.Count} unfinished uploads, which \"uploads ls\" shows, can still be continued",
            Copies = requests.Count,
            SizeBytes = requests.Sum(UploadPiece.GetSize),
            OldestTime = ToTimestamp(requests.Min(static part => part.Id.Created.ToDateTimeOffset())),
            Cids = { requests.Select(static part => part.Cid.ToString()).TakeWhile(cid => (cidBytes -= cid.Length) >= 0) },
            Command = $"ipfs-cluster-ctl uploads rm {(ids is [var id] ? id : "ID")}",
            RemainingSeconds = Math.Max(0, (long)(end - timeProvider.GetUtcNow()).TotalSeconds),
        };
    }

    /// <summary>Returns the entry for the file system of the IPFS daemon; null if that is empty.</summary>
    public async Task<SpareGroup?> FindFilesAsync(CancellationToken cancellationToken)
    {
        var group = new SpareGroup { Reason = SpareReason.IpfsFiles, OldestTime = ToTimestamp(timeProvider.GetUtcNow()) };
        using var deadline = new Deadline(FilesTimeout, timeProvider, cancellationToken);
        try
        {
            group.SizeBytes = long.CreateSaturating((await connector.MeasureFilesAsync(new(), cancellationToken: deadline.Token)).Bytes);
            group.Message = "the file system of its IPFS daemon, which \"ipfs files ls\" shows, keeps up to this much";
            group.Command = "ipfs files rm -r PATH";
            return group.SizeBytes > 0 ? group : null;
        }
        catch (Exception error) when (error is RpcException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            var reason = error is RpcException failure && !deadline.HasExpired ? failure.Status.Detail : "it has not answered in time";
            group.Message = $"the file system of its IPFS daemon is not measured: {reason}";
            return group;
        }
    }

    private static Timestamp ToTimestamp(DateTimeOffset time) => new() { Seconds = Math.Max(0, time.ToUnixTimeSeconds()) };
}
