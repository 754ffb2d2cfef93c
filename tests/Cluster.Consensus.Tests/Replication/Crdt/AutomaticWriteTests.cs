using Cluster.Consensus.CrdtReplication;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Tests.Pinning;
using Cluster.Model;
using Cluster.Pinset.CrdtStore;
using Crdt;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.CrdtReplication;

/// <summary>Two peers are apart. One moves pins from peer 7 to peer 8 while a user changes them on the other.</summary>
public sealed class AutomaticWriteTests
{
    private static readonly CrdtOptions Follower = new() { IsFollower = true, RebroadcastInterval = TimeSpan.FromHours(1) };

    private readonly InMemoryCrdtNetwork _network = new();

    [Fact]
    public async Task Unpins_and_renames_win_and_are_written_again_for_older_peers()
    {
        await using CrdtTestPeer mover = new(1, _network), user = new(2, _network, Follower);
        await ConflictAsync(mover, user, 600);
        await user.UntilAsync(() => user.ExportOfTheSet() == user.Export() && CountConflicts(mover) == 0);
        await CrdtTestPeer.ConvergeAsync(mover, user);
        AssertUsersWrites(mover, 600);
    }

    [Fact]
    public async Task Followers_show_the_users_writes_without_a_correction()
    {
        await using CrdtTestPeer mover = new(1, _network, Follower), user = new(2, _network, Follower);
        await ConflictAsync(mover, user, 3);
        await using var newcomer = new CrdtTestPeer(3, _network, Follower);
        await newcomer.UntilAsync(() => newcomer.Heads.SequenceEqual(user.Heads) && newcomer.Missing == 0);
        foreach (var peer in new[] { mover, user, newcomer })
        {
            await peer.RestartAsync();
            AssertUsersWrites(peer, 3);
            Assert.Equal(3, MerkleCrdt.All(peer.Set).Count());
            Assert.Equal(2, CountConflicts(peer));
        }
    }

    [Fact]
    public async Task Another_peer_corrects_after_a_whole_interval()
    {
        await using CrdtTestPeer mover = new(1, _network, Follower), user = new(2, _network, Follower);
        await ConflictAsync(mover, user, 3);
        var corrector = new ConflictCorrector(user.State, static () => static _ => false);
        Assert.Equal(0, Correct(corrector.OnConflictFound));
        Assert.Equal(0, Correct(corrector.OnIntervalElapsed));
        Assert.Equal(0, Correct(corrector.OnConflictFound));
        Assert.Equal(2, Correct(corrector.OnIntervalElapsed));
        Assert.Equal(user.ExportOfTheSet(), user.Export());
        Assert.Equal(0, CountConflicts(user));

        int Correct(Action trigger)
        {
            trigger();
            using var transaction = user.State.Begin();
            var set = new CrdtTransaction(user.Database, transaction.Batch, transaction.DagKeyPrefix);
            var core = MerkleCrdt.Open(set);
            var nodes = new DagNodeWriter(core, set, new CrdtOutput());
            var count = corrector.CorrectPage(core, set, nodes);
            nodes.Flush();
            transaction.Commit(Storage.Durability.Buffered);
            Assert.False(corrector.IsDue(core));
            return count;
        }
    }

    [Fact]
    public async Task A_pin_shows_before_its_base_arrives_and_an_unpin_covers_that()
    {
        await using var mover = new CrdtTestPeer(1, _network);
        await mover.Consensus.CommitAsync([Put(0, "old")], default);
        await MoveAsync(mover, 1);
        _network.FetchLimit = 1;
        await using var user = new CrdtTestPeer(2, _network);
        await user.UntilAsync(() => user.State.Contains(Cid(0)));
        await user.UnpinAsync(0);
        _network.FetchLimit = int.MaxValue;
        _network.Change();
        await user.UntilAsync(() => user.Missing == 0 && !MerkleCrdt.All(mover.Set).Any() && !user.State.Contains(Cid(0)));
        Assert.False(mover.State.Contains(Cid(0)));
    }

    [Fact]
    public void Only_a_last_field_of_its_own_is_a_base()
    {
        var random = new Random(1);
        for (var i = 0; i < 1000; i++)
        {
            var noise = new byte[random.Next(80)];
            random.NextBytes(noise);
            var node = new NodeRef(BlockId.FromBlock(noise), random.Next(2) == 0 ? default : new(Guid.AllBitsSet, 1));
            var length = 3 + node.ToBytes().Length;
            var value = PinProtobuf.ToBytes(Put(i, Convert.ToHexString(noise)).Pin!);
            var automatic = BasedOnCodec.Write(BasedOnCodec.Write(value, default), node);
            Assert.Null(BasedOnCodec.Read(value));
            Assert.Equal(node, BasedOnCodec.Read(automatic));
            Assert.Equal(BasedOnCodec.Write(value, node), automatic);
            Assert.Equal(value, PinProtobuf.ToBytes(PinProtobuf.Parse(automatic)));
            Assert.Null(BasedOnCodec.Read([.. value, 0x2A, (byte)length, .. automatic[^length..]]));
            Assert.Equal(node, BasedOnCodec.Read([.. noise, .. automatic[^length..]]) ?? node);
        }
    }

    private static StateOperation Put(int number, string name) =>
        StateOperation.Put(Request(number, Factors(1, 1) with { Name = name }) with { Allocations = [Id(7)] });

    private static int CountConflicts(CrdtTestPeer peer) => peer.Set.Scan(new[] { AutomaticWrites.ConflictPrefix }).Count();

    private static async Task MoveAsync(CrdtTestPeer peer, int count)
    {
        var reallocator = new Reallocator(peer.Consensus, FakeMajority.CreateGate(peer.Consensus));
        var pins = Enumerable.Range(0, count).Select(i => peer.State.Find(Cid(i))!);
        await reallocator.CommitAsync([.. pins.Select(pin => new Reallocation(pin, [Id(7), Id(8)]) { LeavingPeers = [Id(7)] })], default);
        Assert.Equal(count, (await reallocator.CommitAsync([.. pins.Select(pin => new Reallocation(pin, [Id(8)]))], default)).Count);
    }

    private static void AssertUsersWrites(CrdtTestPeer peer, int count)
    {
        for (var i = 0; i < count; i += 3)
        {
            Assert.Null(peer.State.Find(Cid(i)));
            Assert.Equal("new", peer.State.Find(Cid(i + 1))!.Options.Name);
            Assert.Equal([Id(8)], peer.State.Find(Cid(i + 2))!.Allocations!);
        }
    }

    /// <summary>Unpins the first and renames the second of every three pins, and waits until both peers have merged all.</summary>
    private async Task ConflictAsync(CrdtTestPeer mover, CrdtTestPeer user, int count)
    {
        var numbers = Enumerable.Range(0, count);
        await user.Consensus.CommitAsync([.. numbers.Select(i => Put(i, "old"))], default);
        await CrdtTestPeer.ConvergeAsync(mover, user);
        _network.Leave(user.Id);
        await MoveAsync(mover, count);
        await user.Consensus.CommitAsync(
            [.. numbers.Where(i => i % 3 < 2).Select(i => i % 3 == 0 ? StateOperation.Remove(Cid(i)) : Put(i, "new"))], default);
        user.Join();
        await user.UntilAsync(() => user.Heads.SequenceEqual(mover.Heads) && user.Missing == 0 && mover.Missing == 0);
    }
}
