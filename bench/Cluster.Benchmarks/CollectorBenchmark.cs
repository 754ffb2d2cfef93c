using System.Diagnostics;
using System.Runtime.InteropServices;
using Cluster.Connector.Blocks;
using Cluster.Connector.Deletion;
using Cluster.Connector.Uploads;
using Cluster.Contracts.V1;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Benchmarks;

/// <summary>
/// Measures the time and the memory of the peer's own collector with a real table of blocks. This class stands in for Kubo, its files and
/// the tracker, so their work does not count. Each pin is a file, and each collection frees one of them.
/// </summary>
internal sealed class CollectorBenchmark(int pins, int leavesPerPin, ulong leafCodec) : IOwnKubo, IPinsetReader
{
    private const int Fanout = 174;
    private const int FilesPerDirectory = 20_000;

    private readonly int _nodesPerPin = (leavesPerPin + Fanout - 1) / Fanout;
    private readonly HashSet<Multihash> _gone = [];
    private readonly List<KuboRequest> _requests = [];
    private int _firstPin;

    /// <summary>The blocks of a pin are numbered in the order of its root, its nodes and its leaves.</summary>
    private long BlocksPerPin => 1 + _nodesPerPin + leavesPerPin;

    private IEnumerable<Cid> Roots => Enumerable.Range(_firstPin, pins - _firstPin).Select(pin => CreateCid(pin * BlocksPerPin));

    public static async Task RunAsync(long blocks, bool hasRawLeaves)
    {
        // A small run loads the code, whose memory is not that of a collection.
        await new CollectorBenchmark(10, 10, Multicodec.DagPb).MeasureAsync(TextWriter.Null);
        var pins = (int)Math.Clamp(blocks / 100, 4, 10_000);
        var leafCodec = hasRawLeaves ? Multicodec.Raw : Multicodec.DagPb;
        await new CollectorBenchmark(pins, (int)(blocks / pins), leafCodec).MeasureAsync(Console.Out);
    }

    public Task<string?> FindObstacleAsync(CancellationToken cancellationToken) => Task.FromResult<string?>(null);

    public IAsyncEnumerable<KuboPin> ListPinsAsync(CancellationToken cancellationToken) =>
        Roots.Select(static root => new KuboPin(root, KuboPinStatus.Recursive)).ToAsyncEnumerable();

    public Task<Cid> GetFilesRootAsync(CancellationToken cancellationToken) => Task.FromResult(CreateCid(-1, Multicodec.Raw));

    public Task<IReadOnlyList<KuboRequest>> ListRequestsAsync(CancellationToken cancellationToken)
    {
        _requests.Add(new(_requests.Count, "start", "diag/cmds"));
        return Task.FromResult<IReadOnlyList<KuboRequest>>([.. _requests]);
    }

    public Task KeepRequestsAsync(TimeSpan time, CancellationToken cancellationToken) => Task.CompletedTask;

    public IEnumerable<IReadOnlyList<Multihash>> ListFiles() => Enumerable.Range(0, checked((int)(pins * BlocksPerPin)))
        .Select(static number => CreateCid(number).Multihash).Chunk(FilesPerDirectory);

    public bool HasFile(Multihash hash) => !_gone.Contains(hash);

    public byte[]? ReadFile(Multihash hash) => throw new NotSupportedException("the collection has read a block");

    public bool TryMoveToTrash(Multihash hash) => _gone.Add(hash);

    public void Restore(Multihash hash) => throw new NotSupportedException("the collection has moved a pinned block");

    public void RestoreAll()
    {
    }

    public IReadOnlyList<Multihash> DeleteFromTrash(IReadOnlyCollection<Multihash> hashes) => [.. hashes];

    public IAsyncEnumerable<(Cid Root, bool IfWhole)> ListKeptRootsAsync(CancellationToken cancellationToken) =>
        Roots.Select(static root => (root, false)).ToAsyncEnumerable();

    public Task NoteCollectionAsync(string failure, CancellationToken cancellationToken) => Task.CompletedTask;

    Task<PinRecord?> IPinsetReader.GetAsync(Cid cid, CancellationToken cancellationToken) => throw new NotSupportedException();

    IAsyncEnumerable<(Cid Root, bool IfWhole)> IPinsetReader.ListUnpinnedRootsAsync(bool isOrdered, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    Task<OpenUploads> IPinsetReader.SettleAsync(SettleUploadsRequest request, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    Task<IReadOnlyList<Cid>> IPinsetReader.RecoverAsync(RecoverUploadsRequest request, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    Task IPinsetReader.ExpediteAsync(IReadOnlyList<Cid> roots, CancellationToken cancellationToken) => throw new NotSupportedException();

    Task<IReadOnlyList<Cid>> IPinsetReader.JudgeAsync(JudgeUploadsRequest request, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    Task<NoteUploadsResponse> IPinsetReader.NoteUploadsAsync(NoteUploadsRequest request, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    Task<string?> IPinsetReader.FindSpaceUseAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

    /// <summary>The digest only has to look random, and SHA-256 would take longer than the collection.</summary>
    private static Cid CreateCid(long number, ulong codec = Multicodec.DagPb)
    {
        Span<ulong> digest = stackalloc ulong[4];
        var state = (ulong)number;
        foreach (ref var word in digest)
            word = state = ((state ^ (state >> 31)) + 1) * 0x9E3779B97F4A7C15;
        return Cid.CreateV1(codec, Multihash.Create(MultihashCode.Sha2_256, MemoryMarshal.AsBytes(digest)));
    }

    /// <summary>The private memory of the process, which includes that of RocksDB.</summary>
    private static long ReadMemory() =>
        1024 * long.Parse(File.ReadLines("/proc/self/status").Single(line => line.StartsWith("RssAnon", StringComparison.Ordinal))[8..^2]);

    private void Fill(BlockTable table)
    {
        for (long root = 0; root < pins * BlocksPerPin; root += BlocksPerPin)
        {
            List<Cid> nodes = [];
            var firstLeaf = root + 1 + _nodesPerPin;
            foreach (var leaves in Enumerable.Range(0, leavesPerPin).Select(leaf => CreateCid(firstLeaf + leaf, leafCodec)).Chunk(Fanout))
            {
                nodes.Add(CreateCid(root + 1 + nodes.Count));
                table.TryPut(nodes[^1], new(leaves.Length * 48, leaves));

                // A mark never looks for the row of a raw leaf.
                foreach (var leaf in leafCodec == Multicodec.Raw ? [] : leaves)
                    table.TryPut(leaf, new(256 << 10, []));
            }

            table.TryPut(CreateCid(root), new(nodes.Count * 48, nodes));
        }
    }

    private async Task MeasureAsync(TextWriter output)
    {
        var folder = Directory.CreateTempSubdirectory("collector-");
        var time = TimeProvider.System;
        var logger = NullLogger.Instance;
        var path = Path.Combine(folder.FullName, BlockTable.FolderName);
        using (var filled = new BlockTable(path, time, logger))
            Fill(filled);

        // Nothing listens there, so a read of a block would leave the collection to Kubo.
        var address = KuboEndpoint.UnixSocket(Path.Combine(folder.FullName, "api"));
        await using var client = new KuboClient(new KuboOptions { Address = address });
        using (var table = new BlockTable(path, time, logger))
        using (var records = new UploadRecords(Path.Combine(folder.FullName, "uploads"), time, logger))
        {
            var notes = new GarbageNotes(TimeSpan.FromDays(30), time);
            var deleter = new Deleter(client, new(client, table), records, new(), time, logger) { OwnKubo = this, Garbage = notes };
            notes.Take(isFull: true);
            await output.WriteLineAsync($"{pins * BlocksPerPin} blocks in {pins} pins, with {Multicodec.NameOf(leafCodec)} leaves");
            await MeasureJobAsync("first", deleter, new() { IsRoutine = true, MaxWaitSeconds = 60 }, output);
            await MeasureJobAsync("routine", deleter, new() { IsRoutine = true, MaxWaitSeconds = 60 }, output);
            await MeasureJobAsync("full", deleter, new() { MaxWaitSeconds = 60 }, output);
            await MeasureJobAsync("ipfs gc", deleter, automatic: null, output);
        }

        folder.Delete(recursive: true);
    }

    private async Task MeasureJobAsync(string name, Deleter deleter, CollectRequest? automatic, TextWriter output)
    {
        deleter.Garbage!.Add(CreateCid(_firstPin++ * BlocksPerPin));
        var uploads = new UploadTracker(TimeProvider.System);
        var order = new CollectionOrder(uploads, static _ => Task.CompletedTask) { Automatic = automatic };
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        var before = ReadMemory();
        var peak = 0L;
        var longestWait = TimeSpan.Zero;
        var gone = _gone.Count;
        var watch = Stopwatch.StartNew();
        var processorTime = Environment.CpuUsage.TotalTime;
        var running = Task.Run(() => deleter.TryCollectFilesAsync(order, this, CancellationToken.None));
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (await Task.WhenAny(running, timer.WaitForNextTickAsync().AsTask()) != running)
        {
            var asked = watch.Elapsed;
            (await uploads.BeginAsync(CancellationToken.None)).Dispose();
            longestWait = watch.Elapsed - asked > longestWait ? watch.Elapsed - asked : longestWait;
            peak = Math.Max(peak, ReadMemory() - before);
        }

        if (!await running || _gone.Count - gone != BlocksPerPin)
            throw new InvalidOperationException($"the collection has freed {_gone.Count - gone} of {BlocksPerPin} blocks");
        await output.WriteLineAsync(
            $"  {name,-8} {watch.Elapsed.TotalSeconds,6:0.0} s, {(Environment.CpuUsage.TotalTime - processorTime).TotalSeconds,5:0.0} s of "
            + $"processor time, {peak / 1e6,4:0} MB, longest wait of an upload {longestWait.TotalMilliseconds,4:0} ms");
    }
}
