using Cluster.Fuzzing;

namespace Crdt.Tests;

public sealed class ReplicaPositionTests
{
    [Fact]
    public void A_replica_that_includes_a_position_has_all_its_keys()
    {
        var results = new HashSet<(bool Alone, bool WithResponse)>();
        for (var seed = 0; seed < 50; seed++)
        {
            var random = new Random(seed);
            Copy[] replicas = [new(), new(), new()];
            for (var step = 0; step < 80; step++)
            {
                random.Shuffle(replicas);
                var (one, other) = (replicas[0], replicas[1]);
                if (random.Next(4) == 0)
                    one.Put($"/{step}");
                else
                    one.Fetch(other, rounds: random.Next(1, 4));
                var position = ReplicaPosition.Read(other.Store);
                var unknown = MissingLink.ReadAll(one.Store).Where(link => !link.IsMergedIn(other.Store));
                var isIncluded = ReplicaPosition.IsIncluded(one.Store, position, unknown);
                results.Add((ReplicaPosition.IsIncluded(one.Store, position), isIncluded));
                Assert.True(!isIncluded || !other.Keys.Except(one.Keys).Any(), $"seed {seed}, step {step}");
                Assert.True(ReplicaPosition.IsIncluded(other.Store, position));
            }
        }

        Assert.Equal([(false, false), (false, true), (true, true)], results.Order());
    }

    [Fact]
    public void Replicas_that_lack_the_same_block_include_each_other_after_trimming()
    {
        var (lost, one, other) = (new Copy(hasStamps: true), new Copy(hasStamps: true), new Copy(hasStamps: true));
        lost.Put("/lost");
        lost.Put("/first");
        one.Fetch(lost, rounds: 1);
        one.Put("/second");
        other.Fetch(one, rounds: 2);
        other.Put("/third");
        Assert.False(ReplicaPosition.IsIncluded(one.Store, ReplicaPosition.Read(other.Store)));
        one.Fetch(other, rounds: 1);

        // The two wait for the lost block under different roots, and each deletes the root of the other.
        one.Trim();
        other.Trim();
        Assert.True(ReplicaPosition.IsIncluded(one.Store, ReplicaPosition.Read(other.Store)));
        Assert.True(ReplicaPosition.IsIncluded(other.Store, ReplicaPosition.Read(one.Store)));
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public void A_missing_link_is_overdue_only_with_a_stamp_and_after_a_failed_fetch(bool hasStamps, int overdue)
    {
        var (lost, replica) = (new Copy(hasStamps), new Copy());
        lost.Put("/lost");
        lost.Put("/first");
        replica.Fetch(lost, rounds: 1);
        Assert.Empty(ReplicaPosition.ReadOverdue(replica.Store));
        MerkleCrdt.Open(replica.Store).BlockUnavailable(replica.Store, Assert.Single(MissingLink.ReadAll(replica.Store)).Node.Id);
        Assert.Equal(overdue, ReplicaPosition.ReadOverdue(replica.Store).Count());
    }

    [Fact]
    public void Any_position_is_included_or_not()
    {
        var replica = new Copy();
        replica.Put("/key");
        Assert.False(ReplicaPosition.IsIncluded(replica.Store, [9, 0, 0, 0]));
        FuzzRunner.Run(input => ReplicaPosition.IsIncluded(replica.Store, input), [ReplicaPosition.Read(replica.Store)], 2000, seed: 1);
    }

    private sealed class Copy
    {
        private readonly MerkleCrdt _core;

        public Copy(bool hasStamps = false)
        {
            _core = MerkleCrdt.Open(Store);
            _core.Writer = hasStamps ? Guid.NewGuid() : Guid.Empty;
        }

        public MemoryStore Store { get; } = new();

        public IEnumerable<string> Keys => MerkleCrdt.All(Store).Select(entry => entry.Key);

        public void Put(string key)
        {
            var delta = new DeltaBuilder();
            delta.Put(key, new byte[] { 1 });
            _core.Commit(Store, delta, new CrdtOutput());
        }

        public void Trim() => _core.Trim(Store, maxBytes: 0, belowHeight: ulong.MaxValue);

        /// <summary>Merges the heads of another replica and some generations of their ancestors.</summary>
        public void Fetch(Copy from, int rounds)
        {
            _core.HeadsReceived(Store, [.. from._core.HeadsToBroadcast], new CrdtOutput());
            for (var round = 0; round < rounds; round++)
            {
                var wanted = new CrdtOutput();
                _core.RetryMissing(wanted);
                foreach (var id in wanted.Fetches)
                {
                    if (MerkleCrdt.TryGetBlock(from.Store, id, out var bytes))
                        _core.BlockArrived(Store, id, bytes, new CrdtOutput());
                }
            }
        }
    }
}
