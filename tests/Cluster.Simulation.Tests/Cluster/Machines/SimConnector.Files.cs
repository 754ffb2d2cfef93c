using System.Runtime.CompilerServices;
using Cluster.Connector.Deletion;
using Ipld;
using KuboRpc;

namespace Cluster.Simulation.Tests.Clusters;

// The files and requests by which the product's Deleter collects beside its own Kubo. Each request takes a moment, so that fetches,
// uploads and faults come between the steps of a batch.
internal sealed partial class SimConnector : IOwnKubo
{
    private readonly List<KuboRequest> _requests = [];
    private long _lastRequest;

    async Task<string?> IOwnKubo.FindObstacleAsync(CancellationToken cancellationToken)
    {
        await RequestAsync("block/put", cancellationToken);
        return null;
    }

    async IAsyncEnumerable<KuboPin> IOwnKubo.ListPinsAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var repo = ReachRepo();
        KuboPin[] pins =
        [
            // The list of a sharded file has a direct pin in Kubo, which needs no links.
            .. repo.Pins.Select(each => new KuboPin(each.Root.Cid, each.HasMoreThanRoot ? KuboPinStatus.Recursive : KuboPinStatus.Direct)),
            .. repo.Anchors.Keys.Select(anchor => new KuboPin(anchor, KuboPinStatus.Recursive)),
            .. repo.DirectPins.Select(content => new KuboPin(content.Root.Cid, KuboPinStatus.Direct)),
        ];
        await RequestAsync("pin/ls", cancellationToken);
        foreach (var pin in pins)
            yield return pin;
    }

    async Task<Cid> IOwnKubo.GetFilesRootAsync(CancellationToken cancellationToken)
    {
        await RequestAsync("files/flush", cancellationToken);
        return Cid.CreateV1(Multicodec.Raw, Multihash.Create(MultihashCode.Identity, []));
    }

    async Task<IReadOnlyList<KuboRequest>> IOwnKubo.ListRequestsAsync(CancellationToken cancellationToken)
    {
        if (ReachRepo().Importing.Count > 0 || _cluster.Random.OneIn(12))
        {
            await RequestAsync("dag/import", cancellationToken);
            _cluster.Count("writes beside a batch");
        }

        await RequestAsync("diag/cmds", cancellationToken);
        return [.. _requests];
    }

    async Task IOwnKubo.KeepRequestsAsync(TimeSpan time, CancellationToken cancellationToken)
    {
        await RequestAsync("diag/cmds/set-time", cancellationToken);
        _requests.Clear();
    }

    IEnumerable<IReadOnlyList<Multihash>> IOwnKubo.ListFiles() => [[.. OpenFiles().Blocks.Select(block => block.Cid.Multihash)]];

    bool IOwnKubo.HasFile(Multihash hash) => FindFile(hash) is not null || OpenFiles().Nodes.Keys.Any(node => node.Multihash == hash);

    byte[]? IOwnKubo.ReadFile(Multihash hash) =>
        FindFile(hash) is { } block ? OpenFiles().HasWhole(block) ? block.Bytes.ToByteArray() : [] : null;

    // Anchors take no space here, so their nodes stay.
    bool IOwnKubo.TryMoveToTrash(Multihash hash) => FindFile(hash) is { } block && OpenFiles().TryMoveToTrash(block);

    void IOwnKubo.Restore(Multihash hash)
    {
        OpenFiles().Restore(block => block.Cid.Multihash == hash);
        _cluster.Count("blocks taken back from the trash");
    }

    void IOwnKubo.RestoreAll() => OpenFiles().Restore(static _ => true);

    /// <summary>The oracles compare the blocks before and after a collection, so they see the files leave the store only now.</summary>
    IReadOnlyList<Multihash> IOwnKubo.DeleteFromTrash(IReadOnlyCollection<Multihash> hashes)
    {
        var repo = OpenFiles();
        List<SimBlock> trashed = [.. repo.Trashed.Where(block => hashes.Contains(block.Cid.Multihash))];
        var gone = trashed.FindAll(block => !repo.Has(block));
        repo.Restore(trashed.Contains);
        if (gone.Intersect(repo.Needed).FirstOrDefault() is { } needed)
            _cluster.Fail($"check 23: {_machine} has deleted the file of {needed.Cid}, which Kubo's own collection would keep");
        _cluster.Collections.CheckCollection(_machine, () => _cluster.Deletions.CheckCollection(_machine, () => gone.ForEach(repo.Delete)));
        _cluster.Count("batches deleted by the peer");
        return [.. trashed.Select(block => block.Cid.Multihash)];
    }

    private SimRepo OpenFiles() => process.IsAlive ? _machine.Repo : throw new OperationCanceledException(process.Killed);

    private SimBlock? FindFile(Multihash hash) => OpenFiles().Blocks.FirstOrDefault(block => block.Cid.Multihash == hash);

    private async Task RequestAsync(string command, CancellationToken cancellationToken)
    {
        await Task.Delay(_cluster.Random.Seconds(0.001, 0.05), process.Clock, cancellationToken);
        ReachRepo();
        _requests.RemoveAll(request => request.StartTime != $"{_since:O}");
        _requests.Add(new(++_lastRequest, $"{_since:O}", command) { IsOwn = true });
    }
}
