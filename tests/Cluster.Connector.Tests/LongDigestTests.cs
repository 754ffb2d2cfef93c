using Cluster.Connector.Blocks;
using Cluster.Connector.BlockStores;
using Cluster.Connector.Reading;
using Cluster.Contracts.V1;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;
using static Cluster.Connector.Tests.Collecting.CollectorFixture;

namespace Cluster.Connector.Tests;

/// <summary>Reads content at which an export would end a Kubo before 0.43. A crash fails the next request of the test.</summary>
public sealed class LongDigestTests
{
    private static readonly KuboBlock Long = new(new CidPrefix(1, MultihashCode.Blake3, 64).Sum(Multicodec.Raw, "a"u8), "a"u8.ToArray());

    [KuboFact]
    public async Task A_long_digest_at_any_depth_is_hashed_and_listed_without_a_crash()
    {
        await using var peer = await StartAsync();
        var first = CreateLeaf();
        var last = CreateLeaf();
        var folder = CreateNode(first.Cid, Long.Cid, last.Cid);
        var root = CreateNode(first.Cid, folder.Cid, last.Cid);
        var top = CreateNode(root.Cid);
        await peer.PutAsync(first, Long, last, folder, root, top);

        // The list of blocks also ends before the long digest, which must not be taken for the end of the DAG.
        List<Cid> hashed = [];
        await peer.Client.HashBelowAsync(top.Cid, maxBlocks: 1, NoteAsync, default);
        Assert.Equal([root.Cid], hashed);

        Assert.Null(await new HashCheck(new(peer.Client, peer.Table)).FindFirstAsync(root.Cid, direct: false, default));
        Assert.Null(await peer.Client.TryVerifyBlockedAsync(Long.Cid, _ => Task.CompletedTask));
        Assert.Equal(4, await peer.Client.FetchDagAsync(root.Cid, default).CountAsync());

        List<Cid> exported = [];
        Cid[] many = [first.Cid, .. Enumerable.Repeat(Long.Cid, 100), last.Cid];
        await new ApiBlockStore(peer.Client, "a test").ReadTogetherAsync(many, block => Task.Run(() => exported.Add(block.Cid)), default);
        Assert.True(exported.ToHashSet().SetEquals([first.Cid, last.Cid]));

        if (!await peer.Client.ExportsSafelyAsync(default))
            Assert.False(await peer.Client.TryReadCarAsync(root.Cid, _ => Task.CompletedTask, default));
        Assert.Equal("a"u8.ToArray(), await peer.Client.ReadLocalBlockAsync(Long.Cid));

        Task<bool> NoteAsync(Cid cid, HashedBlock block)
        {
            hashed.Add(cid);
            return Task.FromResult(true);
        }
    }

    [Fact]
    public async Task A_DAG_is_called_safe_only_after_a_walk_that_has_met_no_long_digest()
    {
        var safe = CreateNode(CreateLeaf().Cid);
        var deep = CreateNode(Long.Cid);
        var unsafeRoot = CreateNode(safe.Cid, deep.Cid);
        var store = new GatedStore([safe, deep, unsafeRoot]);
        var time = new FakeTimeProvider();
        var folder = Directory.CreateTempSubdirectory("exports-");
        try
        {
            using var table = new BlockTable(folder.FullName, TimeProvider.System, NullLogger.Instance);
            var inspector = new ExportInspector(new(store, table), time, NullLogger.Instance, default);

            var early = inspector.InspectAsync(safe.Cid, default);
            time.Advance(TimeSpan.FromSeconds(1));
            Assert.Equal(ExportSafety.Unknown, await early);
            Assert.Equal(ExportSafety.Unknown, await inspector.InspectAsync(safe.Cid, default));

            store.Gate.SetResult();
            await Eventually.HoldsAsync(async () => await inspector.InspectAsync(safe.Cid, default) == ExportSafety.Safe);
            Assert.Equal(ExportSafety.Unsafe, await inspector.InspectAsync(unsafeRoot.Cid, default));
            Assert.Equal(ExportSafety.Unsafe, await inspector.InspectAsync(Long.Cid, default));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private sealed class GatedStore(KuboBlock[] blocks) : IBlockHasher
    {
        public TaskCompletionSource Gate { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public async Task<HashedBlock> HashBlockAsync(Cid cid, CancellationToken cancellationToken)
        {
            await Gate.Task;
            var data = blocks.Single(block => block.Cid == cid).Data;
            return new(LocalBlockState.Read, data.Length, BlockLinks.Read(cid.Codec, data.Span));
        }
    }
}
