using Cluster.Connector.Deletion;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Ipld;
using KuboRpc;
using static Cluster.Connector.Tests.Collecting.CollectorFixture;

namespace Cluster.Connector.Tests.Collecting;

/// <summary>What a collection by the peer costs, what it frees, and when it leaves the work to Kubo.</summary>
public sealed class CollectorTests
{
    private static readonly CollectRequest Routine = new() { MaxWaitSeconds = 60, IsRoutine = true };

    [KuboFact]
    public async Task A_routine_collection_frees_a_removed_pin_without_listing_files_or_reading_blocks()
    {
        await using var peer = await StartAsync();
        var (shared, own, stray) = (CreateLeaf(), CreateLeaf(), CreateLeaf());
        var (kept, removed) = (CreateNode(shared.Cid), CreateNode(shared.Cid, own.Cid));
        await peer.PutAsync(shared, own, kept, removed);
        await peer.CallAsync($"pin/add?arg={kept.Cid}&arg={removed.Cid}");
        await peer.CollectWellAsync(Routine);
        await peer.PutAsync(stray);
        await peer.Keeper.TryUnpinAsync(new() { Cid = removed.Cid.ToByteString() }, CancellationToken.None);
        peer.Kubo.Once(nameof(IOwnKubo.ListFiles), static () => throw new InvalidOperationException("the files were listed"));

        // A read would find these blocks corrupt.
        Array.ForEach([kept, removed], block => File.WriteAllText(peer.Folder.GetPath(block.Cid.Multihash), "rot"));
        Assert.Equal([own.Cid.Multihash, removed.Cid.Multihash], await peer.CollectWellAsync(Routine));
        Assert.Null(peer.Table.Find(removed.Cid));

        peer.Kubo.Before = static _ => Task.CompletedTask;
        Assert.Equal([stray.Cid.Multihash], await peer.CollectWellAsync());
    }

    [KuboFact]
    public async Task A_mark_passes_over_the_children_of_a_node_only_after_all_their_rows_have_shown_no_links()
    {
        await using var peer = await StartAsync();
        var (leaf, deep) = (CreateEncodedLeaf(), CreateEncodedLeaf());
        var (flat, late) = (CreateNode(leaf.Cid), CreateNode(deep.Cid));
        var unfinished = CreateNode(leaf.Cid, late.Cid);
        await peer.PutAsync(leaf, flat, unfinished);
        peer.Pinset.Records[flat.Cid] = peer.Pinset.Records[unfinished.Cid] = new(IsLocal: true, MaxDepth: -1);
        await peer.CollectWellAsync();
        await peer.CollectWellAsync();
        await peer.PutAsync(late, deep);
        await peer.CollectWellAsync();

        // A mark that looked at this leaf would have to read it, and would make its row again.
        peer.Pinset.Records.TryRemove(unfinished.Cid, out _);
        Assert.True(peer.Has(late) && peer.Has(deep));
        peer.Table.Forget([leaf.Cid.Multihash]);
        await peer.CollectWellAsync();

        Assert.True(peer.Has(leaf));
        Assert.Null(peer.Table.Find(leaf.Cid));

        static KuboBlock CreateEncodedLeaf()
        {
            var data = DagPbNode.Encode([], CreateLeaf().Data);
            return new(CidPrefix.V1.Sum(Multicodec.DagPb, data), data);
        }
    }

    [KuboFact]
    public async Task The_deleted_bytes_leave_the_size_of_the_repository_now_and_after_a_restart()
    {
        await using var peer = await StartAsync();
        await peer.PutAsync(CreateLeaf(1_000_000));
        await peer.CollectWellAsync();
        var counted = (long)(await peer.Client.RepoStatAsync()).RepoSize;
        Assert.InRange(-peer.Trash.Usage.ReadCorrection(), 1_000_000, 1_001_000);

        await peer.Daemon.StopAsync();
        peer.Trash.Usage.HandToKubo();
        peer.Trash.Usage.HandToKubo();
        await peer.Daemon.RestartAsync();

        Assert.Equal(0, peer.Trash.Usage.ReadCorrection());
        Assert.InRange(counted - (long)(await peer.Client.RepoStatAsync()).RepoSize, 950_000, 1_050_000);
    }

    [KuboTheory, InlineData(false), InlineData(true)]
    public async Task An_ordered_collection_leaves_no_inline_content_in_the_files_of_the_table(bool isCollectedByHand)
    {
        await using var peer = await StartAsync();
        var secret = CreateLeaf(32).Data.ToArray();
        var root = CreateNode(Cid.CreateV1(Multicodec.Raw, Multihash.Create(MultihashCode.Identity, secret)));
        await peer.PutAsync(root);
        await peer.CallAsync($"pin/add?arg={root.Cid}");
        await peer.CollectWellAsync();
        Assert.True(IsInTable());

        await peer.CallAsync($"pin/rm?arg={root.Cid}");
        if (isCollectedByHand)
            await peer.CallAsync("repo/gc");
        await peer.CollectWellAsync();

        Assert.False(IsInTable() || peer.Has(root));

        bool IsInTable() => Directory.GetFiles(peer.TableFolder).Any(path => File.ReadAllBytes(path).AsSpan().IndexOf(secret) >= 0);
    }

    [KuboFact]
    public async Task A_filestore_is_left_to_Kubo()
    {
        await using var peer = await StartAsync(static json => json["Experimental"]!["FilestoreEnabled"] = true);
        Assert.Null(await peer.CollectAsync());
    }

    [KuboFact]
    public async Task A_rename_that_fails_returns_all_files_and_leaves_the_work_to_Kubo()
    {
        await using var peer = await StartAsync();
        await peer.PutAsync(CreateLeaf(), CreateLeaf());
        var before = peer.Files;
        peer.Kubo.Once(nameof(IOwnKubo.TryMoveToTrash), static () => throw new IOException("cross-device link"), () => peer.Kubo.Moved > 0);

        Assert.Null(await peer.CollectAsync());

        Assert.Equal(before, peer.Files);
    }

    [KuboFact]
    public async Task A_missing_node_whose_link_only_Kubo_has_decoded_is_left_to_Kubo()
    {
        await using var peer = await StartAsync();
        var node = CreateNode();
        var data = System.Text.Encoding.ASCII.GetBytes($$"""[{"/":"{{node.Cid}}"}]""");
        var root = new KuboBlock(CidPrefix.V1.Sum(Multicodec.DagJson, data), data);
        await peer.PutAsync(node, root);
        await peer.CallAsync($"pin/add?arg={root.Cid}");
        File.Delete(peer.Folder.GetPath(node.Cid.Multihash));

        Assert.Null(await peer.CollectAsync());
    }

    [KuboFact, Trait("Category", "Long")]
    public async Task A_program_that_never_stops_writing_leaves_the_work_to_Kubo()
    {
        await using var peer = await StartAsync();
        var garbage = CreateLeaf();
        await peer.PutAsync(garbage);
        peer.Kubo.Before = step => step == nameof(IOwnKubo.ListPinsAsync) ? peer.CallAsync("files/flush") : Task.CompletedTask;

        Assert.Null(await peer.CollectAsync());

        Assert.True(peer.Has(garbage));
    }

    [KuboFact]
    public async Task Uploads_go_on_while_a_mark_takes_long()
    {
        await using var peer = await StartAsync();
        await peer.PutAsync(CreateLeaf());
        var listings = 0;
        peer.Kubo.Once(
            nameof(IOwnKubo.ListPinsAsync),
            async () => (await peer.Uploads.BeginAsync(CancellationToken.None).WaitAsync(TimeSpan.FromMinutes(1))).Dispose(),
            () => ++listings == 2);

        Assert.Single(await peer.CollectWellAsync());
    }
}
