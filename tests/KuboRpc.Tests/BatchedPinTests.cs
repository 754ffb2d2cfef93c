using Cluster.Testing.LocalIpfs;
using Ipld;

namespace KuboRpc.Tests;

public sealed class BatchedPinTests(IpfsDaemonFixture ipfs) : IClassFixture<IpfsDaemonFixture>
{
    [KuboFact]
    public async Task Among_many_pins_missing_content_holds_up_none_and_an_existing_pin_keeps_its_name()
    {
        await using var kubo = new KuboClient(new KuboOptions { Address = KuboEndpoint.Parse(ipfs.Daemon.ApiMultiaddress) });
        Cid[] cids = [.. Enumerable.Range(1000, 200).Select(n => Cid.Parse($"f01550002{n}"))];
        await kubo.PinAsync(new KuboPinRequest { Cid = cids[60], Name = "by hand" });
        using var cancellation = new CancellationTokenSource();
        var sizes = new SizeSum();
        Task PinAllAsync(Cid[] part) => Parallel.ForEachAsync(
            part,
            new ParallelOptions { MaxDegreeOfParallelism = 10 },
            async (cid, token) => await kubo.PinAsync(new KuboPinRequest { Cid = cid }, sizes, token));

        await PinAllAsync(cids[..100]);
        var rest = PinAllAsync(cids[100..]);
        var missing = kubo.PinAsync(new KuboPinRequest { Cid = CidPrefix.V1.Sum(Multicodec.Raw, "missing"u8) }, null, cancellation.Token);
        await rest;
        await cancellation.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => missing);
        Assert.Empty(cids.Except(await kubo.ListPinsAsync("recursive").Select(pin => pin.Cid).ToListAsync()));
        Assert.Equal("by hand", await kubo.GetPinNameAsync(cids[60], direct: false));
        Assert.Equal(2 * 199, sizes.Bytes);
    }

    private sealed class SizeSum : IProgress<KuboPinProgress>
    {
        private long _bytes;

        public long Bytes => _bytes;

        public void Report(KuboPinProgress value) => Interlocked.Add(ref _bytes, value.Bytes);
    }
}
