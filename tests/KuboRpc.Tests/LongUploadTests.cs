using System.Security.Cryptography;
using Cluster.Testing;
using Cluster.Testing.LocalIpfs;
using Ipld;
using Xunit;

namespace KuboRpc.Tests;

/// <summary>Uploads that take several requests, beside a Kubo that collects garbage between them.</summary>
public sealed class LongUploadTests : IAsyncLifetime
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private IpfsDaemon _ipfs = null!;

    public async ValueTask InitializeAsync() => _ipfs = await IpfsDaemon.StartAsync(new() { Implementation = IpfsImplementation.Kubo });

    public async ValueTask DisposeAsync() => await _ipfs.DisposeAsync();

    [KuboFact]
    public async Task Kubo_keeps_the_blocks_of_an_unfinished_upload_and_only_those_of_its_root_afterwards()
    {
        // More than one node can link.
        var leaves = BlockStreamTests.Blocks(9000, "long upload");
        var stray = BlockStreamTests.Blocks(1, "linked by nothing")[0];
        var data = DagPbNode.Encode([.. leaves.Select(static leaf => new DagPbLink(leaf.Cid, "", 1))], null);
        var root = new KuboBlock(Cid.CreateV1(Multicodec.DagPb, Multihash.Create(MultihashCode.Sha2_256, SHA256.HashData(data))), data);
        var options = new KuboOptions { Address = KuboEndpoint.Parse(_ipfs.ApiMultiaddress) };
        await using var other = new KuboClient(options);
        var time = new RecordingTimeProvider();
        await using var client = new KuboClient(options, null, time);

        var pause = new TaskCompletionSource();
        var before = await other.ListPinsAsync("recursive").ToListAsync();
        var import = client.ImportAsync(BlocksAsync(), ImportTests.Pinning(root.Cid));
        await Eventually.HoldsAsync(() => Task.FromResult(time.TimersIn(TimeSpan.FromSeconds(30)) > 0));
        time.Advance(TimeSpan.FromSeconds(30));
        await Eventually.HoldsAsync(async () => await CountPinsAsync(other) == 1);
        await other.RepoGcAsync().ToListAsync();
        var anchor = await other.ListPinsAsync("recursive").SingleAsync(pin => !before.Contains(pin));
        pause.SetResult();
        await import.WaitAsync(Patience);

        Assert.True(await other.TryRemovePinAsync(anchor.Cid));
        Assert.Equal(KuboPinStatus.Recursive, await other.CheckPinAsync(root.Cid, direct: false));
        var removed = (await other.RepoGcAsync().ToListAsync()).Select(static item => Convert.ToHexString(item.Key!.Value.Multihash.Bytes)).ToHashSet();
        Assert.Contains(Convert.ToHexString(stray.Cid.Multihash.Bytes), removed);
        Assert.DoesNotContain(leaves, leaf => removed.Contains(Convert.ToHexString(leaf.Cid.Multihash.Bytes)));

        async IAsyncEnumerable<KuboBlock> BlocksAsync()
        {
            yield return stray;
            foreach (var leaf in leaves)
                yield return leaf;
            await pause.Task;
            yield return root;
        }
    }

    /// <summary>Number of pins beside that of the empty directory, which every Kubo has.</summary>
    private static async Task<int> CountPinsAsync(KuboClient client) => await client.ListPinsAsync("recursive").CountAsync() - 1;
}
