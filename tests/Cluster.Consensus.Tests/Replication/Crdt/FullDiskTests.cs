using Cluster.Testing;

namespace Cluster.Consensus.Tests.CrdtReplication;

public sealed class FullDiskTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);

    [MountFact]
    public async Task A_full_disk_rejects_pins_with_the_reason_until_there_is_room()
    {
        using var disk = SmallDisk.Mount(48 << 20);
        await using var peer = new CrdtTestPeer(1, new InMemoryCrdtNetwork(), disk: disk.Folder);
        disk.Fill(34 << 20);
        var pins = 0;
        var rejected = await Assert.ThrowsAsync<ClusterException>(async () =>
        {
            for (; pins < 10_000; pins++)
                await peer.PinAsync(pins, Noise());
        });
        Assert.Contains("no space left", rejected.Message, StringComparison.Ordinal);

        disk.Free();
        await Eventually.HoldsAsync(Patience, async () =>
        {
            try
            {
                await peer.PinAsync(pins, "after");
                return null;
            }
            catch (ClusterException error)
            {
                // RocksDB looks for space every five seconds.
                return error.Message;
            }
        });

        Assert.All(Enumerable.Range(0, pins + 1), number => Assert.True(peer.State.Contains(TestPeer.Cid(number))));
        Assert.Equal(peer.ExportOfTheSet(), peer.Export());
    }

    /// <summary>Text that does not compress.</summary>
    private static string Noise() => Convert.ToBase64String(System.Security.Cryptography.RandomNumberGenerator.GetBytes(30_000));
}
