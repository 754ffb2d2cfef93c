using Ipld;

namespace Cluster.Backup.Tests;

public sealed class RestoredVersionTests : IDisposable
{
    private const int Files = 20;

    private readonly TestLocation _location = new();
    private readonly FakeCluster _cluster = new();
    private readonly FakeCluster _target = new();

    public RestoredVersionTests()
    {
        for (var version = 0; version < 6; version++)
            PinFolder($"v{version}", Enumerable.Range(version, Files));
    }

    private int SentBlocks => _target.Received.Values.Sum(static blocks => blocks.Count);

    public void Dispose() => _location.Dispose();

    [Fact]
    public async Task Versions_are_restored_with_each_block_once()
    {
        await _location.CreateAsync(_cluster);

        var summary = await _location.RestoreAsync(_target);

        _cluster.AssertEquals(_target);
        Assert.Equal((6, _cluster.Blocks.Count, 5), (summary.Restored, SentBlocks, _target.Bases.Count));
    }

    [Fact]
    public async Task No_version_relies_on_the_blocks_of_a_pin_that_has_failed()
    {
        await _location.CreateAsync(_cluster);
        _target.Refuses = pin => pin.Options.Name == "v0" && _target.Blocks.Count > 0 ? ItemOutcome.Failed : null;

        var summary = await _location.RestoreAsync(_target);

        Assert.Equal((5, 1, Files + 1), (summary.Restored, summary.Failed, _target.Received[_cluster.Entries[1].Cid].Count));
    }

    [Fact]
    public async Task A_peer_that_does_not_confirm_versions_gets_all_their_blocks()
    {
        await _location.CreateAsync(_cluster);
        _target.CompletesVersions = false;

        var summary = await _location.RestoreAsync(_target);

        Assert.Equal((6, 0, 6 * (Files + 1), 3), (summary.Restored, summary.Present, SentBlocks, _target.Bases.Count));
    }

    [Fact]
    public async Task Named_pins_and_pins_that_share_little_are_sent_whole()
    {
        var other = PinFolder("other", Enumerable.Range(100, Files - 1).Append(10));
        await _location.CreateAsync(_cluster);

        await _location.RestoreAsync(_target, [_cluster.Entries[0].Cid, _cluster.Entries[1].Cid]);
        Assert.Empty(_target.Bases);
        await _location.RestoreAsync(_target);

        Assert.Equal(Files + 1, _target.Received[other].Count);
    }

    private Cid PinFolder(string name, IEnumerable<int> files)
    {
        DagPbLink[] links = [.. files.Select(file => new DagPbLink(_cluster.AddLeaf($"{file}"), $"{file:D3}", 100_000))];
        return _cluster.Pin(_cluster.Add(Multicodec.DagPb, DagPbNode.Encode(links, new byte[] { 8, 1 })), name);
    }
}
