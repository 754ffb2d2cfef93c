using Cluster.Fuzzing;
using Ipld;
using KuboRpc.Blocks;

namespace KuboRpc.Tests;

public sealed class CarSizeCounterTests
{
    [Fact]
    public async Task The_sum_is_that_of_the_blocks_however_the_file_is_cut()
    {
        var random = new Random(1);
        for (var round = 0; round < 200; round++)
        {
            var (car, size) = await CreateCarAsync(random);
            var counter = new CarSizeCounter();
            foreach (var part in car.Chunk(random.Next(1, 300)))
                counter.Add(part);
            Assert.Equal(size, counter.Total);
        }
    }

    [Fact]
    public async Task Any_bytes_are_read_to_their_end()
    {
        var (car, _) = await CreateCarAsync(new Random(2));
        FuzzRunner.Run(static data => new CarSizeCounter().Add(data), [car], iterations: 5000, seed: 1);
    }

    private static async Task<(byte[] Car, long Size)> CreateCarAsync(Random random)
    {
        using var car = new MemoryStream();
        await CarWriter.WriteHeaderAsync(car, [CidPrefix.V1.Sum(Multicodec.Raw, [])], default);
        long size = 0;
        for (var blocks = random.Next(1, 10); blocks > 0; blocks--)
        {
            var data = new byte[random.Next(3) * random.Next(300)];
            random.NextBytes(data);
            var hash = CidPrefix.V1.Sum(Multicodec.Raw, data).Multihash;
            var cid = random.Next(3) switch
            {
                0 => Cid.CreateV0(hash),
                1 => Cid.CreateV1(codec: 0x0129, hash),
                _ => Cid.CreateV1(Multicodec.Raw, Multihash.Create(MultihashCode.Identity, data.AsSpan(0, Math.Min(data.Length, 100)))),
            };
            await CarWriter.WriteBlockAsync(car, cid, data, default);
            size += data.Length;
        }

        return (car.ToArray(), size);
    }
}
