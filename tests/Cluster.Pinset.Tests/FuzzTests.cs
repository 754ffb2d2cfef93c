using Cluster.Fuzzing;
using Cluster.Fuzzing.PinStateTargets;
using Cluster.Pinset.CrdtStore;
using Cluster.Pinset.Records;

namespace Cluster.Pinset.Tests;

public sealed class FuzzTests
{
    private static readonly byte[][] Corpus =
    [
        PinRecord.ToBytes(StoreFixture.Pin(1)),
        PinRecord.ToBytes(StoreFixture.Pin(2, "name", StoreFixture.Peer(1), StoreFixture.Peer(2))),
    ];

    [Fact]
    public void Any_automatic_write_is_read_or_refused()
    {
        var pin = StoreFixture.Pin(2, "name", StoreFixture.Peer(1)) with { LeavingPeers = [StoreFixture.Peer(1)], HasUserAllocations = true };
        byte[][] corpus = [AllocationChange.Create(pin, pin).ToBytes(), BasedOnCodec.Write(Model.PinProtobuf.ToBytes(pin), default)];
        FuzzRunner.Run(AutomaticWriteTarget.Fuzz, corpus, 5_000, seed: 1);
    }

    [Fact]
    public void Any_record_is_read_or_refused() => FuzzRunner.Run(PinRecordTarget.Fuzz, Corpus, 5_000, seed: 1);

    [Fact]
    [Trait("Category", "Long")]
    [Trait("Category", "Slow")]
    public void Many_records_are_read_or_refused() => FuzzRunner.Run(PinRecordTarget.Fuzz, Corpus, 500_000, seed: Random.Shared.Next());
}
