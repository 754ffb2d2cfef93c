using Cluster.Consensus.Replication;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Simulation.Tests.Claims;

/// <summary>Checks that no party can harm another in Raft mode and with direct pins, which the simulated cluster lacks.</summary>
[Trait("Category", "Slow")]
public sealed class ClaimSimulationTests
{
    /// <summary>To repeat a failure, run its world from the first seed on.</summary>
    private const int SeedsPerWorld = 50;

    [Fact]
    public Task Every_wish_is_kept_and_nothing_else() => RunAsync(2 * SeedsPerWorld, BrokenClaimRule.None, parallelism: 1);

    [Fact, Trait("Category", "Long")]
    public Task Every_wish_is_kept_and_nothing_else_for_many_seeds() => RunAsync(20_000, BrokenClaimRule.None, Environment.ProcessorCount);

    [Theory, Trait("Category", "Long")]
    [InlineData(BrokenClaimRule.RestoresPins)]
    [InlineData(BrokenClaimRule.NoBasedOn)]
    [InlineData(BrokenClaimRule.ExpiresAlone)]
    public Task A_broken_rule_violates_the_oracle(BrokenClaimRule rule) =>
        Assert.ThrowsAsync<ViolationException>(() => RunAsync(3000, rule, parallelism: 1));

    private static Task RunAsync(int seeds, BrokenClaimRule rule, int parallelism) =>
        Parallel.ForAsync(0, seeds / SeedsPerWorld, new ParallelOptions { MaxDegreeOfParallelism = parallelism }, async (number, token) =>
        {
            await using var world = new ClaimWorld(isRaft: number % 6 == 1, limitsHistory: number % 4 == 2, rule);
            var first = world.Peers[0].Replica;
            var users = ClaimCalls.PinUsers.Concat(ClaimCalls.RequestUsers).Where(name => name.Length > 0);
            await first.CommitAsync([.. users.Select(name => StateOperation.Put(new User(name, UserRole.Pin, world.Now).ToPin()))], token);
            world.Peers.ForEach(peer => peer.Replica.Merge(first));
            for (var seed = number * SeedsPerWorld; seed < (number + 1) * SeedsPerWorld; seed++)
                await new ClaimScenario(world, seed).RunAsync();
        });
}
