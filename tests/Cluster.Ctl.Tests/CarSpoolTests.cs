using Cluster.RestClient;
using Ipld;

namespace Cluster.Ctl.Tests;

public sealed class CarSpoolTests
{
    [Fact]
    public async Task Blocks_come_back_in_order_from_the_temporary_file_and_from_memory_each_time_the_spool_is_used()
    {
        using var spool = new CarSpool();
        foreach (var mebibytes in (int[])[66, 1, 65])
        {
            spool.Clear();
            using var expected = new MemoryStream();
            var data = new byte[1 << 20];
            for (var i = 0; i < mebibytes; i++)
            {
                data.AsSpan().Fill((byte)(mebibytes + i));
                var cid = CidPrefix.V1.Sum(Multicodec.Raw, data);
                await spool.AddAsync(new(cid, data, 0), default);
                await CarWriter.WriteBlockAsync(expected, cid, data, default);
            }

            var offset = 0;
            while (spool.Read(offset, data) is > 0 and var count)
            {
                Assert.True(data.AsSpan(0, count).SequenceEqual(expected.GetBuffer().AsSpan(offset, count)), $"wrong bytes at {offset}");
                offset += count;
            }

            Assert.Equal(expected.Length, offset);
        }
    }
}
