using System.Buffers.Binary;
using System.Diagnostics;
using Cluster.Connector.Blocks;
using Cluster.Contracts.V1;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Benchmarks;

/// <summary>Measures the disk and the memory of the table of blocks, for one file whose blocks are made up when they are read.</summary>
internal sealed class BlockTableBenchmark(long blocks) : IBlockHasher
{
    private const int Fanout = 174;
    private const int LeafBytes = 256 << 10;

    /// <summary>Only the nodes that were linked and not yet read, so that the stand-in itself needs no memory for the others.</summary>
    private readonly Dictionary<Cid, long> _linked = [];

    private long _peakBytes;
    private long _reads;

    public static async Task RunAsync(long blocks)
    {
        // A small run loads the code, whose memory is not that of the table.
        await new BlockTableBenchmark(100).MeasureAsync(TextWriter.Null);
        await new BlockTableBenchmark(blocks).MeasureAsync(Console.Out);
    }

    public Task<HashedBlock> HashBlockAsync(Cid cid, CancellationToken cancellationToken)
    {
        _reads++;
        if (!_linked.Remove(cid, out var number))
            return Task.FromResult(new HashedBlock(LocalBlockState.Read, LeafBytes, []));
        var first = (number * Fanout) + 1;
        Cid[] links = [.. Enumerable.Range(0, (int)Math.Min(Fanout, blocks - first)).Select(index => Link(first + index))];
        return Task.FromResult(new HashedBlock(LocalBlockState.Read, links.Length * 48, links));
    }

    /// <summary>The private memory of the process, which includes that of RocksDB.</summary>
    private static long ReadMemory() =>
        1024 * long.Parse(File.ReadLines("/proc/self/status").Single(line => line.StartsWith("RssAnon", StringComparison.Ordinal))[8..^2]);

    private Cid Link(long number)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, number);
        var cid = CidPrefix.V1.Sum(Multicodec.DagPb, bytes);
        if ((number * Fanout) + 1 < blocks)
            _linked[cid] = number;
        return cid;
    }

    private async Task MeasureAsync(TextWriter output)
    {
        var folder = Directory.CreateTempSubdirectory("block-table-");
        var before = ReadMemory();
        using (var table = new BlockTable(folder.FullName, TimeProvider.System, NullLogger.Instance))
        {
            var index = new BlockIndex(this, table);
            var terms = new HashTerms { Copy = ulong.MaxValue, Store = "store", Life = "life" };
            await output.WriteLineAsync($"{blocks} blocks, each with one link to it");
            await MeasureJobAsync("the first check", () => new HashCheck(index, terms).FindFirstAsync(Link(0), direct: false, default));
            await MeasureJobAsync("its size", () => index.MeasureAsync(Link(0), direct: false, default));
            await MeasureJobAsync("a scrub", () => new HashCheck(index, terms).FindFirstAsync(Link(0), direct: false, default));
            await MeasureJobAsync("compacting", () => Task.Run(table.Purge));
        }

        folder.Delete(recursive: true);

        async Task MeasureJobAsync(string name, Func<Task> job)
        {
            (_peakBytes, _reads) = (0, 0);
            var (watch, running) = (Stopwatch.StartNew(), Task.Run(job));
            using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
            while (await Task.WhenAny(running, timer.WaitForNextTickAsync().AsTask()) != running)
                _peakBytes = Math.Max(_peakBytes, ReadMemory() - before);
            await running;
            await output.WriteLineAsync($"  {name,-16} {watch.Elapsed.TotalSeconds,6:0.0} s {_reads,9} reads {_peakBytes / 1e6,4:0} MB of "
                + $"memory, then {folder.EnumerateFiles().Sum(file => file.Exists ? file.Length : 0) / blocks,4} bytes of disk a block");
        }
    }
}
