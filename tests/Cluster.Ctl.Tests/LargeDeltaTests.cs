using System.Buffers.Binary;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.RestClient;
using Ipld;

namespace Cluster.Ctl.Tests;

public sealed class LargeDeltaTests
{
    [Fact]
    public void Listed_and_met_blocks_are_told_apart_while_the_set_grows()
    {
        var (set, random) = (new KnownBlockSet(), new Random(1));
        HashSet<Cid> listed = [], met = [];
        var fingerprint = new byte[DeltaFormat.FingerprintBytes];
        for (var step = 0; step < 100_000; step++)
        {
            var block = CidPrefix.V1.Sum(Multicodec.Raw, BitConverter.GetBytes(random.Next(40_000)));
            Assert.Equal(listed.Contains(block), set.Contains(block));
            if (random.Next(2) == 0)
            {
                Assert.Equal(met.Add(block), set.TryMeet(block));
                continue;
            }

            BinaryPrimitives.WriteUInt64BigEndian(fingerprint, DeltaFormat.GetFingerprint(block));
            set.Add(fingerprint);
            listed.Add(block);
        }
    }

    [Theory]
    [InlineData(1L << 10)]
    [InlineData(16L << 10)]
    [InlineData(64L << 10)]
    [InlineData(256L << 10)]
    [InlineData(1L << 20)]
    public void The_largest_upload_stays_below_the_limit_of_pieces(long meanBlockBytes)
    {
        var options = new DeltaOptions
        {
            ContentBytes = DeltaFormat.MaxBlocks * meanBlockBytes,
            Parameters = GoQuery.Parse(""),
            ReadParts = static _ => AsyncEnumerable.Empty<UploadPart>(),
            Source = "",
            NoteAsync = static _ => Task.CompletedTask,
        };

        // Any piece is full of either leaves or bytes, however the sizes of the blocks are mixed.
        var pieces = (DeltaFormat.MaxBlocks / DeltaFormat.MaxPieceLeaves) + (options.ContentBytes / options.PieceBytes);

        Assert.InRange(pieces, 1, DeltaFormat.MaxPieces);
    }
}
