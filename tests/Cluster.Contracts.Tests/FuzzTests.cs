using System.Text;
using Cluster.Contracts.Api.V1;
using Cluster.Fuzzing;
using Google.Protobuf;

namespace Cluster.Contracts.Tests;

public sealed class FuzzTests
{
    [Fact]
    public void Any_response_with_blocks_is_read_as_protobuf_does() =>
        FuzzRunner.Run(PooledBlocksTarget.Fuzz, CreateCorpus(), 3_000, seed: 1);

    [Fact]
    [Trait("Category", "Long")]
    [Trait("Category", "Slow")]
    public void Many_responses_with_blocks_are_read_as_protobuf_does() =>
        FuzzRunner.Run(PooledBlocksTarget.Fuzz, CreateCorpus(), 300_000, seed: Random.Shared.Next());

    private static byte[][] CreateCorpus()
    {
        var run = ByteString.CopyFrom([.. Enumerable.Repeat(PooledBlocksTarget.Filler, PooledBlocksTarget.RunBytes)]);
        var small = new BlockResult { Index = 1, Data = ByteString.CopyFromUtf8("data"), Reason = "reason" };
        var large = new BlockResult { Index = 2, Data = run, Links = { ByteString.CopyFromUtf8("link") }, LinksListed = true };
        var linking = new BlockResult { Index = 3, Data = small.Data, Links = { run } };
        BlockResult[][] messages = [[small], [large], [small, large, small], [large, linking, large]];
        return [.. messages.Select(blocks => Shorten(new ReadBlocksResponse { Blocks = { blocks } }.ToByteArray()))];

        byte[] Shorten(byte[] bytes) => Encoding.Latin1.GetBytes(Encoding.Latin1.GetString(bytes)
            .Replace(run.ToString(Encoding.Latin1), $"{(char)PooledBlocksTarget.Filler}", StringComparison.Ordinal));
    }
}
