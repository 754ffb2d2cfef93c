using Cluster.Connector.Deletion;
using Cluster.Contracts.V1;
using Ipld;
using KuboRpc;
using static Cluster.Connector.Tests.Collecting.CollectorFixture;

namespace Cluster.Connector.Tests.Collecting;

/// <summary>
/// Places a write of a client at the worst step of a collection, once with the safeguard against it and once without. The pins wait for an
/// absent leaf, so that a test knows what they have seen, and chooses when they end.
/// </summary>
public sealed class SafeguardTests
{
    private const string Move = nameof(IOwnKubo.TryMoveToTrash);
    private const string Look = nameof(IOwnKubo.ListRequestsAsync);

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly KuboBlock _leaf = CreateLeaf();
    private readonly KuboBlock _node;
    private readonly KuboBlock _root;

    public SafeguardTests()
    {
        _node = CreateNode(_leaf.Cid);
        _root = CreateNode(_node.Cid);
    }

    [KuboTheory, InlineData(true), InlineData(false)]
    public async Task No_file_is_moved_while_another_program_repeats_its_pin(bool hasFirstTest)
    {
        await using var peer = await StartAsync();
        await peer.PutAsync(_leaf, _node, _root);
        await peer.CallAsync($"pin/add?arg={_root.Cid}");
        File.Delete(peer.Folder.GetPath(_leaf.Cid.Multihash));
        var repeating = peer.CallAsync($"pin/add?arg={_root.Cid}");
        await peer.WaitUntilWantedAsync(_leaf);
        Assert.False(await peer.Client.IsPinnedAsync(_root.Cid));
        var looks = 0;
        peer.Kubo.Once(Look, () => Task.WhenAll(peer.PutAsync(_leaf), repeating), () => ++looks == 6);
        peer.Kubo.Distort = request => hasFirstTest || peer.Kubo.Moved > 0 ? request : AsReader(request);

        await peer.CollectWellAsync();

        Assert.Equal(hasFirstTest, peer.Kubo.Moved == 0);
        Assert.True(peer.Has(_root) && peer.Has(_node));
    }

    [KuboTheory, InlineData(true), InlineData(false)]
    public async Task Garbage_stays_that_another_program_has_seen_just_before_the_move(bool hasSecondTest)
    {
        await using var peer = await StartAsync();
        await peer.PutAsync(_node, _root);
        var pinning = Task.CompletedTask;
        peer.Kubo.Once(Move, () =>
        {
            pinning = peer.CallAsync($"pin/add?arg={_root.Cid}");
            return peer.WaitUntilWantedAsync(_leaf);
        });
        peer.Kubo.Once(nameof(IOwnKubo.RestoreAll), () => Task.WhenAll(peer.PutAsync(_leaf), pinning), () => peer.Kubo.Moved > 0);
        peer.Kubo.Distort = request => hasSecondTest ? request : AsReader(request);

        await peer.CollectWellAsync();
        await peer.PutAsync(_leaf);
        await pinning.WaitAsync(Patience);

        Assert.Equal(hasSecondTest, peer.Has(_root) && peer.Has(_node));
    }

    [KuboTheory, InlineData(true), InlineData(false)]
    public async Task Garbage_stays_that_a_fetch_has_seen_just_before_the_move(bool hasLastMark)
    {
        await using var peer = await StartAsync();
        await peer.PutAsync(_node);
        var fetching = peer.Keeper.PinAsync(new() { Cid = _root.Cid }, null, CancellationToken.None);
        await peer.WaitUntilWantedAsync(_root);
        peer.Kubo.Once(Move, () => Task.WhenAll(peer.PutAsync(_root), peer.WaitUntilWantedAsync(_leaf)));
        peer.Kubo.Once(Look, () => Task.WhenAll(peer.PutAsync(_leaf), fetching), () => peer.Kubo.Moved > 0);
        peer.Kubo.IgnoresLastMark = !hasLastMark;

        await peer.CollectAsync();

        Assert.True(await peer.Client.IsPinnedAsync(_root.Cid));
        Assert.Equal(hasLastMark, peer.Has(_node));
    }

    [KuboFact]
    public async Task Garbage_stays_that_a_fetch_has_reached_through_a_node_that_the_earlier_marks_have_missed()
    {
        await using var peer = await StartAsync();
        var top = CreateNode(_root.Cid);
        await peer.PutAsync(top, _node);
        using var stop = new CancellationTokenSource();
        var fetching = peer.Keeper.PinAsync(new() { Cid = top.Cid }, null, stop.Token);
        await peer.WaitUntilWantedAsync(_root);
        peer.Kubo.Once(Move, () => Task.WhenAll(peer.PutAsync(_root), peer.WaitUntilWantedAsync(_leaf)));

        await peer.CollectWellAsync();

        Assert.True(peer.Has(_node));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => fetching);
    }

    [KuboFact]
    public async Task The_blocks_of_an_upload_stay_although_Kubo_has_lost_its_pin()
    {
        await using var peer = await StartAsync();
        await peer.PutAsync(_leaf, _node);
        peer.Journal.TryAdd(new(_node.Cid, _node.Cid, DateTimeOffset.UtcNow));

        await peer.CollectWellAsync();

        Assert.True(peer.Has(_node) && peer.Has(_leaf));
    }

    [KuboFact]
    public async Task A_table_that_is_found_faulty_during_a_batch_voids_it()
    {
        await using var peer = await StartAsync();
        await peer.PutAsync(_leaf, _node);
        await peer.CallAsync($"pin/add?arg={_node.Cid}");
        peer.Table.TryPut(_node.Cid, new(_node.Data.Length, Links: []));
        peer.Kubo.Once(Move, () => peer.Deleter.Blocks.ReadAsync(_node.Cid, CancellationToken.None).AsTask());

        Assert.Null(await peer.CollectAsync());

        Assert.True(peer.Has(_leaf));
    }

    [KuboFact]
    public async Task A_fetch_that_waits_for_a_file_in_the_trash_begins_again_and_no_other_does()
    {
        await using var peer = await StartAsync();
        await peer.PutAsync(_leaf, _node);
        using var stop = new CancellationTokenSource();
        var attempts = 0;
        var other = peer.Deleter.Fetches.RunAsync(CreateLeaf().Cid, WaitAsync, stop.Token);
        var fetching = peer.Keeper.PinAsync(new() { Cid = _root.Cid }, null, CancellationToken.None);
        await peer.WaitUntilWantedAsync(_root);
        peer.Kubo.Once(Look, () => Task.WhenAll(peer.PutAsync(_root), peer.WaitUntilWantedAsync(_node)), () => peer.Kubo.Moved == 2);

        await peer.CollectWellAsync();

        await fetching.WaitAsync(Patience);
        Assert.True(peer.Has(_node) && peer.Has(_leaf));
        Assert.Equal(1, attempts);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => other);

        Task WaitAsync(CancellationToken cancellationToken)
        {
            attempts++;
            return Task.Delay(Timeout.Infinite, cancellationToken);
        }
    }

    [KuboFact]
    public async Task A_running_update_keeps_the_blocks_of_a_source_that_is_unpinned_meanwhile()
    {
        await using var peer = await StartAsync();
        var (from, to) = (CreateVersion("1"), CreateVersion("2"));
        await peer.PutAsync(_leaf, _node, from);
        await peer.Keeper.PinAsync(new() { Cid = from.Cid }, null, CancellationToken.None);
        using var stop = new CancellationTokenSource();
        var updating = peer.Keeper.PinAsync(new() { Cid = to.Cid, UpdateFrom = from.Cid }, null, stop.Token);
        await peer.WaitUntilWantedAsync(to);
        await peer.Client.UnpinAsync(from.Cid);

        await peer.CollectWellAsync();

        Assert.True(peer.Has(_node) && peer.Has(_leaf));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => updating);

        KuboBlock CreateVersion(string text)
        {
            var data = DagPbNode.Encode([new DagPbLink(_node.Cid, "same", 0)], System.Text.Encoding.ASCII.GetBytes(text));
            return new(CidPrefix.V1.Sum(Multicodec.DagPb, data), data);
        }
    }

    [KuboTheory, InlineData(true), InlineData(false)]
    public async Task No_file_is_deleted_behind_the_cache_of_keys(bool hasProof)
    {
        await using var peer = await StartAsync(static json => json["Datastore"]!["BlockKeyCacheSize"] = 1000);
        await peer.PutAsync(_leaf);
        peer.Kubo.SkipsProof = !hasProof;

        Assert.Equal(hasProof, await peer.CollectAsync() is null);
        await peer.CallAsync("block/put", _leaf.Data);

        Assert.Equal(hasProof, peer.Has(_leaf));
    }

    [KuboTheory, InlineData(true), InlineData(false)]
    public async Task An_upload_that_has_seen_a_block_keeps_it_until_its_pin(bool pausesUploads)
    {
        await using var peer = await StartAsync();
        await peer.PutAsync(_leaf);
        using var upload = pausesUploads ? await peer.Uploads.BeginAsync(CancellationToken.None) : null;

        var responses = await peer.CollectAsync(new CollectRequest { MaxWaitSeconds = 1 });

        Assert.Equal(pausesUploads, peer.Has(_leaf));
        Assert.Equal(pausesUploads, responses![^1].PutOff);
    }

    [KuboFact]
    public async Task A_restart_of_Kubo_during_a_batch_voids_it()
    {
        await using var peer = await StartAsync();
        await peer.PutAsync(_leaf);
        peer.Kubo.Once(Look, () => peer.Daemon.RestartAsync(), () => peer.Kubo.Moved > 0);

        await peer.CollectWellAsync();

        Assert.Equal(2, peer.Kubo.Moved);
    }

    [KuboFact]
    public async Task Kubo_starts_after_a_crash_although_the_earlier_root_of_its_file_system_is_gone()
    {
        await using var peer = await StartAsync();
        await peer.CallAsync("files/mkdir?arg=/first");
        await peer.CallAsync("files/flush");
        await peer.CallAsync("files/mkdir?arg=/second&flush=false");

        Assert.NotEmpty(await peer.CollectWellAsync());
        await peer.Daemon.KillAsync();
        await peer.Daemon.RestartAsync();

        Assert.Contains("second", await peer.CallAsync("files/ls"));
    }

    [KuboFact]
    public async Task A_tracker_that_fails_after_the_move_voids_the_batch()
    {
        await using var peer = await StartAsync();
        await peer.PutAsync(_leaf);
        peer.Pinset.Records[_root.Cid] = new(IsLocal: true, MaxDepth: -1);
        peer.Kubo.Once(Move, () => Task.FromResult(peer.Pinset.IsDown = true));

        var error = await Assert.ThrowsAsync<Grpc.Core.RpcException>(() => peer.CollectAsync());

        Assert.Equal(Grpc.Core.StatusCode.Aborted, error.StatusCode);
        Assert.True(peer.Has(_leaf));
    }

    [KuboFact]
    public async Task A_crash_at_any_step_loses_no_pin_that_was_made_just_before_the_move()
    {
        await using var peer = await StartAsync();
        var savedByRestore = 0;
        for (var (last, hasCrashed) = (1, true); hasCrashed; last++)
        {
            var (leaf, steps, isPinned) = (CreateLeaf(), 0, false);
            var root = CreateNode(leaf.Cid);
            await peer.PutAsync(leaf, root);
            peer.Kubo.Before = _ => ++steps > last ? throw new OperationCanceledException() : Task.CompletedTask;
            peer.Kubo.Once(Move, async () => isPinned = (await peer.CallAsync($"pin/add?arg={root.Cid}")).Length > 0);

            hasCrashed = await Record.ExceptionAsync(() => peer.CollectAsync()) is OperationCanceledException;
            savedByRestore += isPinned && !(peer.Has(root) && peer.Has(leaf)) ? 1 : 0;
            peer.Trash.RestoreAll();

            Assert.True(!isPinned || (peer.Has(root) && peer.Has(leaf)), $"a crash after step {last} has lost a block");
        }

        Assert.NotEqual(0, savedByRestore);
    }

    [KuboFact]
    public async Task Kubo_does_not_collect_while_a_file_cannot_return_from_the_trash()
    {
        await using var peer = await StartAsync();
        await peer.PutAsync(_leaf, _node, _root);
        peer.Pinset.Records[_root.Cid] = new(IsLocal: true, MaxDepth: -1);
        peer.Trash.TryMove(_root.Cid.Multihash);
        peer.Trash.TryMove(_node.Cid.Multihash);
        var shard = Path.GetDirectoryName(peer.Folder.GetPath(_root.Cid.Multihash))!;
        Directory.Move(shard, shard + "-away");

        var error = await Assert.ThrowsAsync<Grpc.Core.RpcException>(() => peer.CollectAsync());

        Assert.StartsWith("nothing was collected, because a block cannot return from the trash", error.Status.Detail);
        Assert.True(peer.Has(_node) || peer.Folder.GetPath(_node.Cid.Multihash).StartsWith(shard, StringComparison.Ordinal));
    }

    [KuboFact]
    public async Task An_error_of_the_disk_does_not_turn_the_blocks_below_a_kept_node_into_garbage()
    {
        await using var peer = await StartAsync();
        var data = DagCbor.EncodeIndexedLinks([_leaf.Cid]);
        var list = new KuboBlock(CidPrefix.V1.Sum(Multicodec.DagCbor, data), data);
        await peer.PutAsync(_leaf);
        Directory.CreateDirectory(peer.Folder.GetPath(list.Cid.Multihash));
        peer.Pinset.Records[list.Cid] = new(IsLocal: true, MaxDepth: -1);

        Assert.Null(await peer.CollectAsync());

        await Assert.ThrowsAsync<Grpc.Core.RpcException>(peer.CollectByKuboAsync);
        Assert.True(peer.Has(_leaf));
    }

    [KuboTheory, InlineData(true), InlineData(false)]
    public async Task A_rejected_fetch_stays_if_it_has_become_whole_since_the_first_mark(bool isWhole)
    {
        await using var peer = await StartAsync();
        await peer.PutAsync(_node, _root);
        (peer.Pinset.Records[_root.Cid], peer.Pinset.HasRejectedFetches) = (new(IsLocal: true, MaxDepth: -1), true);
        peer.Kubo.Once(nameof(IOwnKubo.ListFiles), () => isWhole ? peer.PutAsync(_leaf) : Task.CompletedTask);

        await peer.CollectWellAsync();

        Assert.All([_root, _node, _leaf], block => Assert.Equal(isWhole, peer.Has(block)));
    }

    [KuboFact]
    public async Task A_rejected_fetch_with_a_corrupt_root_does_not_void_batches_for_ever()
    {
        await using var peer = await StartAsync();
        await peer.PutAsync(_leaf, _node, _root);
        File.WriteAllText(peer.Folder.GetPath(_root.Cid.Multihash), "rot");
        (peer.Pinset.Records[_root.Cid], peer.Pinset.HasRejectedFetches) = (new(IsLocal: true, MaxDepth: -1), true);

        Assert.Contains(_root.Cid.Multihash, await peer.CollectWellAsync().WaitAsync(Patience));
    }

    private static KuboRequest AsReader(KuboRequest request) => request with { Command = "id" };
}
