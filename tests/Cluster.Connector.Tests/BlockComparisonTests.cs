using System.Threading.Channels;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.IpfsUploads;
using Cluster.Testing.FakeIpfs;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Tests;

public sealed class BlockComparisonTests
{
    private static readonly KuboBlock[] Blocks = [.. Enumerable.Range(0, 2000).Select(CreateBlock)];
    private static readonly UploadEnd End = new() { Roots = { Blocks[^1].Cid.ToByteString() }, Pinning = UploadPinning.Roots };

    [Fact]
    public async Task New_content_costs_one_request_for_each_batch_and_has_only_an_old_copy_verified()
    {
        var (comparison, reads) = await CompareAsync(Blocks, number => ReportMissing(Blocks.Skip(64 * number).Take(64)));

        Assert.Equal(32, reads);
        Assert.Null(comparison.CreateRequest(End, knownRoots: []));
        Assert.Equal(End.Roots, comparison.CreateRequest(End, [Blocks[^1].Cid])!.Roots);
    }

    [Theory]
    [InlineData(200)]
    [InlineData(403)]
    public async Task Each_block_that_is_not_reported_missing_is_read_and_an_equal_copy_needs_no_verification(int status)
    {
        var (comparison, reads) = await CompareAsync(
            Blocks[..5], number => number == 0 ? Step.Answer(status, "") : Step.Answer(200, $"{number - 1}", "text/plain"));

        Assert.Equal(6, reads);
        Assert.Null(comparison.CreateRequest(End, [Blocks[^1].Cid]));
    }

    [Fact]
    public async Task A_corrupt_block_that_Kubo_withholds_gets_a_spare()
    {
        var alias = BlockComparison.GetAlias(Blocks[0], Multicodec.Raw);
        var (comparison, _) = await CompareAsync(Blocks[..1], number => number == 0
            ? Step.Answer(500, """{"Message":"block in storage has different hash than requested","Code":0,"Type":"error"}""")
            : Step.Answer(200, $$"""{"Key":"{{alias}}","Size":1}"""));

        Assert.Equal(alias, Assert.Single(comparison.CreateRequest(End, knownRoots: [])!.Spares).StoredAs.ToCid());
        Assert.Equal(UploadPinning.Blocks, comparison.LimitPinning(End)!.Pinning);
    }

    [Theory]
    [InlineData(UploadPinning.Blocks, 0, true)]
    [InlineData(UploadPinning.Blocks, 1, false)]
    [InlineData(UploadPinning.Roots, 0, false)]
    public async Task A_partial_upload_that_met_only_a_corrupt_root_heals_none_of_its_links(UploadPinning pinning, int root, bool expected)
    {
        var (comparison, _) = await CompareAsync(Blocks[..1], number => number == 0
            ? Step.Answer(200, "rotten", "text/plain")
            : Step.Answer(200, $$"""{"Key":"{{BlockComparison.GetAlias(Blocks[0], Multicodec.Raw)}}","Size":1}"""));
        var end = new UploadEnd { Roots = { Blocks[root].Cid.ToByteString() }, Pinning = pinning };

        Assert.Equal(expected, comparison.CreateRequest(end, knownRoots: [])!.RootsOnly);
    }

    [Fact]
    public async Task An_upload_with_wrong_bytes_offers_no_spare()
    {
        KuboBlock[] forged = [Blocks[0] with { Data = "forged"u8.ToArray() }];
        var (comparison, _) = await CompareAsync(forged, number => Step.Answer(200, $"{number}", "text/plain"));

        Assert.Null(comparison.CreateRequest(End, knownRoots: []));
    }

    [Fact]
    public async Task An_IPFS_daemon_that_forbids_both_reads_is_asked_once_for_each_and_fails_no_upload()
    {
        var (comparison, reads) = await CompareAsync(Blocks, _ => Step.Answer(403, "forbidden", "text/plain"));

        Assert.Equal(2, reads);
        Assert.Null(comparison.CreateRequest(End, [Blocks[^1].Cid]));
    }

    [Fact]
    public async Task One_corrupt_block_among_new_ones_gets_a_spare()
    {
        var (comparison, _) = await CompareAsync(Blocks[..50], number => number switch
        {
            0 => ReportMissing([.. Blocks[..37], .. Blocks[38..50]]),
            1 => Step.Answer(200, "", "text/plain"),
            _ => Step.Answer(200, $$"""{"Key":"{{BlockComparison.GetAlias(Blocks[37], Multicodec.Raw)}}","Size":2}"""),
        });

        Assert.Equal(Blocks[37].Cid, Assert.Single(comparison.CreateRequest(End, knownRoots: [])!.Spares).Block.ToCid());
    }

    [Fact]
    public Task An_overloaded_IPFS_daemon_fails_the_upload() => Assert.ThrowsAsync<KuboResponseException>(
        () => CompareAsync(Blocks, _ => Step.Answer(500, """{"Message":"too many open files","Code":0,"Type":"error"}""")));

    [Fact]
    public async Task Batches_keep_the_bytes_of_a_source_that_reuses_its_memory()
    {
        var memory = new byte[700_000];
        var source = AsyncEnumerable.Range(0, 10).Select(number =>
        {
            Array.Fill(memory, (byte)number);
            return Blocks[number] with { Data = memory };
        });
        var batches = BlockBatches.ReadAsync(source, new FakeTimeProvider());

        var seen = await batches.Select(batch => string.Concat(batch.Select(block => block.Data.Span[^1]))).ToListAsync();
        Assert.Equal(["012", "345", "678", "9"], seen);
    }

    [Fact]
    public async Task The_blocks_of_a_stalled_sender_are_passed_on_and_the_reader_can_leave()
    {
        var (sender, clock) = (Channel.CreateUnbounded<KuboBlock>(), new FakeTimeProvider());
        await sender.Writer.WriteAsync(Blocks[0]);
        var first = BlockBatches.ReadAsync(sender.Reader.ReadAllAsync(), clock).FirstAsync();
        clock.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(Blocks[0].Cid, Assert.Single(await first).Cid);
    }

    private static IEnumerable<Step> ReportMissing(IEnumerable<KuboBlock> blocks) =>
        Step.Answer(200, string.Join('\n', blocks.Select(block => $$"""{"Ref":"","Err":"ipld: could not find {{block.Cid}}"}""")));

    private static KuboBlock CreateBlock(int number)
    {
        var data = System.Text.Encoding.ASCII.GetBytes($"{number}");
        return new KuboBlock(CidPrefix.V1.Sum(Multicodec.Raw, data), data);
    }

    /// <param name="blocks">The upload.</param>
    /// <param name="respond">Returns the response to a read, which it gets the number of.</param>
    private static async Task<(BlockComparison Comparison, int Reads)> CompareAsync(
        KuboBlock[] blocks, Func<int, IEnumerable<Step>> respond)
    {
        var reads = 0;
        await using var daemon = new FakeIpfsDaemon(_ => respond(Interlocked.Increment(ref reads) - 1));
        await using var client = new KuboClient(new KuboOptions { Address = KuboEndpoint.Tcp("127.0.0.1", daemon.Port) });
        var comparison = new BlockComparison(client, new FakeTimeProvider());
        Assert.Equal(blocks.Length, await comparison.ObserveAsync(blocks.ToAsyncEnumerable()).CountAsync());
        return (comparison, reads);
    }
}
