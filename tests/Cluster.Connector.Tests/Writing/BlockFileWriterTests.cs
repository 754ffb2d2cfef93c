using System.Buffers;
using Cluster.Connector.Services;
using Cluster.Connector.Writing;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;
using static Cluster.Connector.Tests.Writing.WritingScenario;

namespace Cluster.Connector.Tests.Writing;

/// <summary>The writer on a disk in memory, which loses power or fails at each step.</summary>
public sealed class BlockFileWriterTests : IAsyncLifetime
{
    private readonly string _root = Directory.CreateTempSubdirectory("writing-").FullName;
    private readonly WritingScenario _scenario;
    private FakeDisk _disk = null!;
    private SteppedDisk _stepped = null!;
    private BlockFiles _files = null!;

    public BlockFileWriterTests() => _scenario = new(_root);

    public async ValueTask InitializeAsync() => await ResetAsync();

    public ValueTask DisposeAsync()
    {
        Directory.Delete(_root, recursive: true);
        return default;
    }

    [Fact]
    public async Task A_power_cut_at_any_step_breaks_no_promise() => Assert.Empty(await FindBreachesAsync());

    [Theory]
    [InlineData("temporary files", "a name has wrong bytes")]
    [InlineData("temporary names", "a block that Kubo has seen is lost")]
    [InlineData("shards", "an acknowledged block is lost")]
    [InlineData("shard of the found file", "an acknowledged block is lost")]
    [InlineData("root", "an acknowledged block is lost")]
    public async Task Each_sync_is_needed(string omitted, string breach)
    {
        _stepped.IsNotSynced = path => omitted switch
        {
            "temporary files" => Path.GetDirectoryName(path) == _files.Incoming,
            "temporary names" => path == _files.Incoming,
            "shards" => Path.GetDirectoryName(path) == _root && path != _files.Incoming,
            "shard of the found file" => path == Path.GetDirectoryName(_scenario.GetPath(Found)),
            _ => path == _root,
        };

        Assert.Contains(breach, await FindBreachesAsync());
    }

    [Fact]
    public async Task A_start_that_only_deleted_the_temporary_files_would_lose_blocks()
    {
        var breaches = await FindBreachesAsync(afterCut: disk => disk.ListFiles(_files.Incoming).ToList().ForEach(disk.Delete));

        Assert.Equal(["a block that Kubo has seen is lost"], breaches);
    }

    [Fact]
    public async Task A_start_keeps_a_temporary_file_that_it_cannot_read()
    {
        foreach (var block in Uploaded[2..4])
            _disk.Create(Path.Join(_files.Incoming, $"{Path.GetFileName(_scenario.GetPath(block))}.left"), block.Data.Span);
        _stepped.BeforeStep = name =>
        {
            if (name != nameof(IBlockDisk.Read))
                return;
            _stepped.BeforeStep = static _ => { };
            throw new IOException("failed", SystemErrors.InputOutput);
        };

        await Assert.ThrowsAsync<IOException>(_files.RecoverAsync);
        Assert.Single(_scenario.ListNamed(_disk));
        Assert.Equal(1, await _files.RecoverAsync());
        Assert.Equal(Uploaded[2..4], _scenario.ListNamed(_disk));
    }

    [Fact]
    public async Task A_kill_at_any_step_and_a_power_cut_during_the_recovery_break_no_promise()
    {
        foreach (var step in (await ListStepsAsync()).Keys)
        {
            // Nothing reaches the disk from a process that is dead.
            await ResetAsync();
            var steps = 0;
            _stepped.BeforeStep = _ => ObjectDisposedException.ThrowIf(steps++ >= step, this);
            await Assert.ThrowsAsync<ObjectDisposedException>(() => _scenario.UploadAsync(_files));

            Assert.Empty(await FindBreachesAsync(() => _scenario.Open(_stepped).RecoverAsync(), acknowledges: false));
            Assert.Empty(_disk.ListFiles(_files.Incoming));
            Assert.Empty(await FindBreachesAsync(() => _scenario.UploadAsync(_scenario.Open(_stepped))));
        }
    }

    [Theory]
    [InlineData(SystemErrors.NoSpace, KuboErrorCause.DiskFull)]
    [InlineData(SystemErrors.QuotaExceeded, KuboErrorCause.DiskFull)]
    [InlineData(SystemErrors.InputOutput, KuboErrorCause.Other)]
    [InlineData(SystemErrors.ReadOnly, KuboErrorCause.ReadOnly)]
    public async Task A_write_that_fails_at_any_step_fails_the_upload_and_leaves_nothing(int number, KuboErrorCause cause)
    {
        foreach (var (step, _) in (await ListStepsAsync()).Where(static step => step.Value != nameof(IBlockDisk.Read)))
        {
            await ResetAsync();
            var counted = _scenario.Usage.ReadCorrection() - MeasureFiles();
            var doubts = _scenario.Doubts;
            List<string> steps = [];
            _stepped.BeforeStep = name =>
            {
                steps.Add(name);
                if (steps.Count == step + 1)
                    throw new IOException("failed", number);
            };

            var error = await Assert.ThrowsAsync<BlockWriteException>(() => _scenario.UploadAsync(_files));

            Assert.Equal(cause, error.Cause);
            Assert.Equal(doubts + 1, _scenario.Doubts);
            Assert.DoesNotContain(steps.Skip(step + 1), static name => name is nameof(IDiskSync.SyncAsync) or nameof(IBlockDisk.TryRename));
            Assert.Empty(_disk.ListFiles(_files.Incoming));
            Assert.Equal(0, _scenario.Usage.IncomingBytes);
            Assert.Equal(counted + MeasureFiles(), _scenario.Usage.ReadCorrection());
            Assert.Empty(await FindBreachesAsync());
        }
    }

    [Fact]
    public async Task After_a_failed_sync_no_upload_relies_on_a_file_that_it_finds()
    {
        var syncs = 0;
        _stepped.BeforeStep = name =>
        {
            if (name == nameof(IDiskSync.SyncAsync) && ++syncs == 2)
                throw new IOException("failed", SystemErrors.InputOutput);
        };
        await Assert.ThrowsAsync<BlockWriteException>(() => _scenario.UploadAsync(_files));
        Assert.True(_scenario.Has(_disk, Uploaded[0]));

        var created = 0;
        _stepped.BeforeStep = name => created += name == nameof(IBlockDisk.Create) ? 1 : 0;
        var writer = await _scenario.UploadAsync(_files);

        Assert.Equal(Uploaded.Length, created);
        Assert.Equal([Damaged.Cid], writer.Replaced);
        Assert.Equal(AddedBytes, _scenario.Usage.ReadCorrection());
    }

    [Fact]
    public async Task An_upload_counts_and_reports_what_it_has_changed()
    {
        List<Cid> added = [];
        var replaced = 0;
        var incoming = 0L;
        var files = new BlockFiles(_scenario.Folder, _stepped, _scenario.Usage) { OnAdded = added.AddRange, OnReplaced = () => replaced++ };
        _stepped.BeforeStep = _ => incoming = Math.Max(incoming, _scenario.Usage.IncomingBytes);

        var first = await _scenario.UploadAsync(files, [.. Uploaded, Uploaded[0]]);
        var second = await _scenario.UploadAsync(files);

        Assert.Equal(Uploaded.Except([Found, Damaged]).Select(static block => block.Cid), added);
        Assert.Equal(1, replaced);
        Assert.True(first.HasStoredMissing);
        Assert.Equal([Damaged.Cid], first.Replaced);
        Assert.False(second.HasStoredMissing);
        Assert.Empty(second.Replaced);
        Assert.Equal(Uploaded.Except([Found]).Sum(static block => block.Data.Length), incoming);
        Assert.Equal(AddedBytes, _scenario.Usage.ReadCorrection());
    }

    [Fact]
    public async Task A_file_that_appears_before_the_rename_is_counted_once()
    {
        _stepped.BeforeStep = name =>
        {
            if (name != nameof(IDiskSync.SyncAsync))
                return;
            _stepped.BeforeStep = static _ => { };
            _scenario.UploadAsync(_files).GetAwaiter().GetResult();
        };

        await _scenario.UploadAsync(_files);

        Assert.Equal(AddedBytes, _scenario.Usage.ReadCorrection());
    }

    [Theory]
    [InlineData(SystemErrors.InputOutput, true)]
    [InlineData(SystemErrors.TooManyFiles, false)]
    public async Task An_unreadable_file_is_replaced_unless_the_process_is_at_fault(int number, bool isReplaced)
    {
        _stepped.BeforeStep = name =>
        {
            if (name == nameof(IBlockDisk.Read))
                throw new IOException("failed", number);
        };

        var upload = _scenario.UploadAsync(_files, [Found]);

        if (isReplaced)
            Assert.Equal([Found.Cid], (await upload).Replaced);
        else
            Assert.Equal(KuboErrorCause.OutOfResources, (await Assert.ThrowsAsync<BlockWriteException>(() => upload)).Cause);
    }

    [Fact]
    public async Task Wrong_bytes_fail_the_upload_also_after_the_right_ones()
    {
        var upload = _scenario.UploadAsync(_files, [Uploaded[0], Found, Found with { Data = Uploaded[2].Data }]);

        Assert.Equal(StatusCode.InvalidArgument, (await Assert.ThrowsAsync<RpcException>(() => upload)).StatusCode);
        Assert.True(_scenario.Has(_disk, Found));
        Assert.Empty(_scenario.ListNamed(_disk));
        Assert.Empty(_disk.ListFiles(_files.Incoming));
    }

    [Fact]
    public async Task Only_raw_and_well_formed_nodes_with_a_full_SHA_256_become_files()
    {
        var data = Uploaded[0].Data;
        var shortened = MultihashSum.Compute(MultihashCode.Sha2_256, data.Span, 20);
        KuboBlock[] others =
        [
            new(CidPrefix.V1.Sum(Multicodec.DagCbor, data.Span), data),
            new(CidPrefix.V1.Sum(Multicodec.DagPb, data.Span), data),
            new(new CidPrefix(1, MultihashCode.Sha2_512).Sum(Multicodec.Raw, data.Span), data),
            new(Cid.CreateV1(Multicodec.Raw, shortened), data),
            CreateBlock(1, BlockFiles.MaxBlockBytes + 1),
        ];
        await using var writer = new BlockFileWriter(_files, _scenario, NullLogger.Instance);

        foreach (var block in others)
            Assert.False(await writer.TryStoreAsync(block, default));
        KuboBlock[] extremes = [CreateBlock(1, 0), CreateBlock(1, BlockFiles.MaxBlockBytes), CreateBlock(1, 1)];
        await _scenario.UploadAsync(_files, extremes);
        Assert.All(extremes, block => Assert.True(_scenario.Has(_disk, block)));
    }

    [Theory]
    [InlineData(0xEF53u, "5.17", true)]
    [InlineData(0x58465342u, "6.1", true)]
    [InlineData(0x9123683Eu, "7.0", true)]
    [InlineData(0xEF53u, "5.15", false)]
    [InlineData(0x2FC12FC1u, "6.1", false)]
    public void The_whole_file_system_is_synced_only_where_that_reports_errors(uint type, string kernel, bool isSafe) =>
        Assert.Equal(isSafe, LinuxBlockDisk.IsWholeSyncSafe(type, Version.Parse(kernel)));

    [Fact]
    public void A_request_in_pooled_memory_equals_that_of_the_generated_parser()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            var request = new PutBlocksRequest { End = random.Next(2) == 0 ? null : new() { UploadId = Next(), Roots = { Next() } } };
            request.Blocks.AddRange(Enumerable.Range(0, random.Next(5)).Select(_ => new Block { Cid = Next(), Data = Next() }));

            var read = ConnectorBinding.Read(new ReadOnlySequence<byte>(request.ToByteArray()));

            Assert.Equal(request, read);
            ConnectorBinding.Release(read);

            ByteString Next() => ByteString.CopyFrom(CreateBlock(random.Next(), random.Next(300)).Data.Span);
        }
    }

    private async Task ResetAsync()
    {
        _disk = new(_root);
        _stepped = new(_disk);
        _files = _scenario.Open(_stepped);
        await _scenario.PrepareAsync(_disk);
    }

    private long MeasureFiles() => Uploaded.Sum(block => _disk.GetSize(_scenario.GetPath(block)) ?? 0);

    private async Task<Dictionary<int, string>> ListStepsAsync()
    {
        Dictionary<int, string> steps = [];
        _stepped.BeforeStep = name => steps.Add(steps.Count, name);
        await _scenario.UploadAsync(_files);
        return steps;
    }

    /// <summary>Cuts the power before each step of some work and after the last, with many fates for what was not synced.</summary>
    private async Task<HashSet<string>> FindBreachesAsync(
        Func<Task>? work = null, bool acknowledges = true, Action<FakeDisk>? afterCut = null)
    {
        var random = new Random(1);
        Func<bool>[] fates = [static () => false, static () => true, .. Enumerable.Repeat(() => random.Next(2) == 0, 4)];
        List<(FakeDisk Disk, KuboBlock[] Named, bool IsAcknowledged)> cuts = [];
        _stepped.BeforeStep = _ => Cut(isAcknowledged: false);
        await (work?.Invoke() ?? _scenario.UploadAsync(_files));
        Cut(acknowledges);

        HashSet<string> breaches = [];
        foreach (var (disk, named, isAcknowledged) in cuts)
        {
            afterCut?.Invoke(disk);
            if (await _scenario.FindBreachAsync(new SteppedDisk(disk), named, isAcknowledged) is { } breach)
                breaches.Add(breach);
        }

        return breaches;

        void Cut(bool isAcknowledged)
        {
            var named = _scenario.ListNamed(_disk);
            cuts.AddRange(fates.Select(fate => (_disk.CutPower(fate), named, isAcknowledged)));
        }
    }
}
