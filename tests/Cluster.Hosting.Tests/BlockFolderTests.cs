using Cluster.Hosting.Stores;
using Ipld;

namespace Cluster.Hosting.Tests;

public sealed class BlockFolderTests : IDisposable
{
    // The empty directory of UnixFS, and the file in which Kubo keeps it.
    private const string FileName = "CIQFTFEEHEDF6KLBT32BFAGLXEZL4UWFNWM4LFTLMXQBCERZ6CMLX3Y.data";
    private static readonly Multihash Hash = Cid.Parse("QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn").Multihash;

    private readonly string _root = Directory.CreateTempSubdirectory("blocks-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("next-to-last/2", "X3")]
    [InlineData("next-to-last/3", "LX3")]
    [InlineData("prefix/5", "CIQFT")]
    [InlineData("suffix/2", "3Y")]
    public void A_block_is_in_the_directory_that_the_rule_names(string rule, string shard) =>
        Assert.Equal(Path.Join(_root, shard, FileName), Open($"/repo/flatfs/shard/v1/{rule}\n")!.GetPath(Hash));

    [Theory]
    [InlineData("")]
    [InlineData("/repo/flatfs/shard/v2/prefix/2")]
    [InlineData("/repo/flatfs/shard/v1/middle/2")]
    [InlineData("/repo/flatfs/shard/v1/prefix/0")]
    [InlineData("/repo/flatfs/shard/v1/prefix/-2")]
    public void A_directory_with_an_unknown_rule_is_not_opened(string text) => Assert.Null(Open(text));

    [Fact]
    public void Only_the_name_of_a_block_gives_a_hash()
    {
        Assert.True(BlockFolder.TryParseFileName(FileName, out var hash));
        Assert.Equal(Hash, hash);
        Assert.All(
            ["SHARDING", "diskUsage.cache", ".data", FileName[1..], FileName + ".new", "c" + FileName[1..]],
            static name => Assert.False(BlockFolder.TryParseFileName(name, out _)));
    }

    private BlockFolder? Open(string sharding)
    {
        File.WriteAllText(Path.Combine(_root, "SHARDING"), sharding);
        return BlockFolder.TryOpen(_root);
    }
}
