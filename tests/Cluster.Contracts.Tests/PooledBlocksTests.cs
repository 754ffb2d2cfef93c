using Cluster.Contracts.Api.V1;
using Google.Protobuf;

namespace Cluster.Contracts.Tests;

public sealed class PooledBlocksTests
{
    [Fact]
    public void Random_and_damaged_messages_are_parsed_as_protobuf_does()
    {
        var random = new Random(150);
        for (var round = 0; round < 300; round++)
        {
            var bytes = new ReadBlocksResponse { Blocks = { Enumerable.Range(0, random.Next(4)).Select(CreateBlock) } }.ToByteArray();
            if (bytes.Length > 0 && round % 3 == 1)
                bytes[random.Next(Math.Min(12, bytes.Length))] ^= (byte)(1 << random.Next(8));
            else if (round % 3 == 2)
                bytes = bytes[..random.Next(bytes.Length)];

            Assert.Equal(TryParse(() => ReadBlocksResponse.Parser.ParseFrom(bytes)), TryParse(() => PooledBlocks.Parse(bytes)));
        }

        BlockResult CreateBlock(int index)
        {
            var data = new byte[random.Next(2) == 0 ? random.Next(100) : random.Next(65_000, 70_000)];
            random.NextBytes(data);
            return new() { Index = index, Data = ByteString.CopyFrom(data), Links = { ByteString.CopyFromUtf8("link") } };
        }
    }

    [Fact]
    public void Only_a_large_block_is_gone_after_its_release()
    {
        var blocks = ((int[])[10, 100_000]).Select(size => new BlockResult { Data = ByteString.CopyFrom(new byte[size]) });
        var parsed = PooledBlocks.Parse(new ReadBlocksResponse { Blocks = { blocks } }.ToByteArray());

        PooledBlocks.Release(parsed.Blocks);

        Assert.Equal(10, parsed.Blocks[0].Data.ToByteArray().Length);
        Assert.Throws<ObjectDisposedException>(parsed.Blocks[1].Data.ToByteArray);
    }

    private static ReadBlocksResponse? TryParse(Func<ReadBlocksResponse> parse)
    {
        try
        {
            return parse();
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
