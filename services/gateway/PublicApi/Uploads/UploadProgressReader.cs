using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Adder;
using Cluster.Gateway.Clients;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Gateway.PublicApi.Uploads;

/// <summary>Tells the sender of a running upload for which peers it waits.</summary>
internal sealed class UploadProgressReader(ServiceClients peer)
{
    public async Task<UploadProgress> ReadAsync(string id, CancellationToken cancellationToken)
    {
        List<UploadWait> waits = [];
        foreach (var upload in peer.RunningUploads.Find(CurrentCaller.Owner, id))
            waits.AddRange(upload.CopyWait is { } copies ? await ReadHoldersAsync(copies, cancellationToken) : upload.GetWaits());
        if (waits.Count == 0)
            return new();

        var names = await PingNames.ReadAsync(peer, cancellationToken);
        var peers = waits.OrderBy(static wait => wait.Stage).ThenBy(static wait => wait.BytesPerSecond).DistinctBy(static wait => wait.Peer)
            .Select(wait => new AwaitedPeer
            {
                Peer = wait.Peer.ToPeerId().ToString(),
                PeerName = names.GetValueOrDefault(wait.Peer, ""),
                Stage = wait.Stage,
                BytesPerSecond = wait.BytesPerSecond,
            });
        return new() { AwaitedPeers = { peers } };
    }

    private async Task<IEnumerable<UploadWait>> ReadHoldersAsync(V1.CopyWait wait, CancellationToken cancellationToken)
    {
        var status = (await peer.CallAsync(new V1.Call { Status = new() { Cid = wait.Root } }, cancellationToken)).Status;
        return status.Peers
            .Where(info => !wait.Counted.Contains(info.Peer))
            .Where(info => info.Status is V1.TrackerStatus.PinQueued or V1.TrackerStatus.Pinning
                || (info.Status == V1.TrackerStatus.Pinned && wait.AwaitsHashes))
            .Select(static info => new UploadWait(
                info.Peer, info.Status == V1.TrackerStatus.Pinned ? UploadStage.Hashing : UploadStage.Fetching));
    }
}
