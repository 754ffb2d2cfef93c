using System.Diagnostics;
using Cluster.Consensus.RaftReplication;
using Cluster.Pinset;
using Cluster.Storage;
using Libp2p;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Consensus.Tests.RaftReplication;

/// <summary>Timeouts of <c>consensus.raft</c>. Only lower bounds are compared: a busy machine adds to each.</summary>
[Trait("Category", "Slow")]
public sealed class SettingTests
{
    [Fact]
    public async Task A_peer_calls_an_election_after_heartbeat_timeout_without_a_sign_of_the_leader()
    {
        await using var cluster = await RaftTestCluster.StartAsync(3, static options => options with { HeartbeatTimeout = TimeSpan.FromSeconds(4) });
        await cluster[0].PinAsync(0);
        var leader = cluster.Leader;
        var term = leader.Consensus.Term;
        // Both others hear of this pin, so their last sign of the leader is not older than the start of the watch.
        var stopped = Stopwatch.StartNew();
        await leader.PinAsync(1);
        await cluster.HavePinsAsync(2);
        await leader.StopAsync();
        var other = cluster.First(peer => peer != leader);
        await other.PinAsync(3);
        Assert.True(other.Consensus.Term > term);

        // With the default, the election would have come after 1.5 s at most.
        Assert.InRange(stopped.Elapsed, TimeSpan.FromSeconds(2.9), TimeSpan.MaxValue);
    }

    [Fact]
    public async Task A_change_that_the_leader_does_not_answer_is_tried_again_after_network_timeout_as_often_as_commit_retries_says()
    {
        var folder = Directory.CreateTempSubdirectory("raft-test-").FullName;
        var options = new RaftOptions
        {
            Folder = new Pinset.RaftStore.RaftDataFolder(Path.Combine(folder, "raft")),
            NetworkTimeout = TimeSpan.FromMilliseconds(300),
            CommitRetries = 2,
            CommitRetryDelay = TimeSpan.FromMilliseconds(100),
            WaitForLeader = TimeSpan.Zero,
        };
        options.Folder.Create(options.BackupsRotate);
        using (var database = Database.Open(options.Folder.State, new DatabaseOptions { Format = PinStore.Format }))
        await using (var host = new Libp2pHost(new HostOptions { Key = PrivateKey.GenerateEd25519(), Listen = [Multiaddr.Parse("/ip4/127.0.0.1/tcp/0")] }))
        {
            await host.StartAsync();
            await using var node = new RaftNode(options, host, PinStore.Open(database), static error => throw error, NullLogger.Instance, NullLoggerFactory.Instance);
            await node.StartAsync(CancellationToken.None);
            Assert.Equal(host.Id, await node.WaitForLeaderAsync(TimeSpan.FromMinutes(1), CancellationToken.None));
            using var calls = new RaftCallProtocol(host, static (_, _, _, _) => throw new NotSupportedException());
            var attempts = 0;
            var leader = new RaftLeaderCalls(host.Id, node, calls, HangAsync, options, TimeProvider.System);

            var started = Stopwatch.StartNew();
            var error = await Assert.ThrowsAsync<ClusterException>(() => leader.CallAsync(RaftCall.Commit, default, CancellationToken.None));
            Assert.Equal(3, attempts);
            Assert.InRange(started.Elapsed, TimeSpan.FromMilliseconds(3 * 300), TimeSpan.MaxValue);
            Assert.Equal($"timed out waiting for leader: {host.Id} did not answer in time. The change may still take effect; repeating it does no harm", error.Message);

            async Task<RaftCallAnswer> HangAsync(RaftCall call, ReadOnlyMemory<byte> argument, CancellationToken cancellationToken)
            {
                attempts++;
                await Task.Delay(Timeout.Infinite, cancellationToken);
                return new RaftCallAnswer(RaftCallResult.Done);
            }
        }

        Directory.Delete(folder, recursive: true);
    }
}
