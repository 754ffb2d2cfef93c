using System.Text;
using Cluster.Consensus.Search;
using Ipld;

namespace Cluster.Consensus.Tests.Search;

public sealed class PartialCidTests
{
    [Fact]
    public void Every_start_matches_exactly_the_CIDs_that_begin_with_it()
    {
        var cids = CreateCids();
        foreach (var text in cids.Select(cid => cid.ToString()))
        {
            for (var length = 4; length < text.Length; length++)
            {
                var start = text[..length];
                var partial = PartialCid.Parse(start)!;
                var findsOtherVersion = start[0] == 'Q' || length > 9;
                Assert.Equal(cids.Where(Begins), cids.Where(partial.Matches));

                bool Begins(Cid cid) => cid.ToString().StartsWith(start, StringComparison.Ordinal) || (findsOtherVersion
                    && cid.TryGetOtherVersion(out var other) && other.ToString().StartsWith(start, StringComparison.Ordinal));
            }
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("baf")]
    [InlineData("back up")]
    [InlineData("Qm0OIl")]
    [InlineData("report")]
    public void Text_that_starts_no_CID_is_not_one(string text) => Assert.Null(PartialCid.Parse(text));

    [Fact]
    public void Random_text_never_throws_and_matches_only_by_its_start()
    {
        var (random, cids) = (new Random(1), CreateCids());
        for (var i = 0; i < 5000; i++)
        {
            var text = (i % 2 == 0 ? "Qm" : "ba") + new string(random.GetItems<char>("afkyz7Z1…ü".AsSpan(0, i % 10 + 1), random.Next(60)));
            if (PartialCid.Parse(text) is { } partial)
                Assert.All(cids.Where(partial.Matches), cid => Assert.Contains(partial.Ranges, range => range.Contains(cid.Bytes)));
        }
    }

    private static Cid[] CreateCids() =>
    [
        .. Enumerable.Range(0, 24).Select(i => CidPrefix.V1.Sum(Multicodec.Raw, Encoding.UTF8.GetBytes($"{i}")).Multihash)
            .Select((hash, i) => i % 3 == 0 ? Cid.CreateV0(hash) : Cid.CreateV1(i % 3 == 1 ? Multicodec.DagPb : Multicodec.Raw, hash)),
    ];
}
