using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Adder;

namespace Cluster.Gateway.Tests.Adder;

public sealed class PieceMergeRuleTests
{
    [Theory]
    [InlineData(10_000_000, 1000, 30, 9)]
    [InlineData(1_000_000_000, 100_000, 260, 4)]
    [InlineData(1_000_000_000, 10_000_000, 260, 2)]
    [InlineData(100_000_000_000, 5_000_000, 800, 4)]
    [InlineData(2_000_000_000_000, 100_000_000, 4200, 3)]
    public void Small_requests_take_few_pieces_and_write_each_byte_few_times(long file, int maxRequest, int maxPieces, int maxWrites)
    {
        foreach (var isAnnounced in (bool[])[true, false])
        {
            var (random, spans, written, most) = (new Random(1), new List<FileSpan>(), 0L, 0);
            for (var offset = 0L; offset < file;)
            {
                var length = Math.Min(file - offset, random.Next(1, maxRequest));
                var replaced = PieceMergeRule.CountReplaced(spans, file, isAnnounced ? length : 0);
                var start = replaced > 0 ? spans[^replaced].Start : offset;
                spans.RemoveRange(spans.Count - replaced, replaced);
                written += (offset += length) - start;
                for (; start < offset; start = spans[^1].End)
                    spans.Add(new() { Start = start, End = Math.Min(offset, start + DeltaFormat.GetPieceBytes(file)), Leaves = 1 });
                most = Math.Max(most, spans.Count);
            }

            Assert.InRange(most, 1, maxPieces);
            Assert.InRange(written, file, file * maxWrites);
        }
    }
}
