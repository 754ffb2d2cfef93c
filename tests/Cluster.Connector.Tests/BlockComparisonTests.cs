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
    public async Task New_content_costs_a_few_reads_and_has_only_an_old_copy_verified()
    {
        var (comparison, reads) = await CompareAsync(Blocks, _ => Step.Answer(500, """{"Message":"not found","Code":0,"Type":"error"}"""));

        Assert.Equal(6, reads);
        Assert.Null(comparison.CreateRequest(End, knownRoots: []));
        Assert.Equal(End.Roots, comparison.CreateRequest(End, [Blocks[^1].Cid])!.Roots);
    }

    [Fact]
    public async Task A_copy_whose_blocks_are_all_equal_needs_no_verification()
    {
        var (comparison, reads) = await CompareAsync(Blocks[..5], number => Step.Answer(200, $"{number}", "text/plain"));

        Assert.Equal(5, reads);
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

    [Fact]
    public async Task An_upload_with_wrong_bytes_offers_no_spare()
    {
        KuboBlock[] forged = [Blocks[0] with { Data = "forged"u8.ToArray() }];
        var (comparison, _) = await CompareAsync(forged, number => Step.Answer(200, $"{number}", "text/plain"));

        Assert.Null(comparison.CreateRequest(End, knownRoots: []));
    }

    [Fact]
    public async Task An_IPFS_daemon_that_forbids_the_read_is_asked_once_and_fails_no_upload()
    {
        var (comparison, reads) = await CompareAsync(Blocks, _ => Step.Answer(403, "forbidden", "text/plain"));

        Assert.Equal(1, reads);
        Assert.Null(comparison.CreateRequest(End, [Blocks[^1].Cid]));
    }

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
