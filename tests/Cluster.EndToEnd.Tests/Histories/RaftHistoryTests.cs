using Cluster.EndToEnd.Tests.Clusters;

namespace Cluster.EndToEnd.Tests.Histories;

/// <summary>
/// Records what clients of a cluster in Raft mode see while its processes are killed, paused and cut off, and checks that every CID behaved as if there were one
/// peer. The seed is printed; <c>HISTORY_SEED</c> repeats the operations and faults of a test.
/// </summary>
[Trait("Category", "Slow")]
public sealed class RaftHistoryTests(ITestOutputHelper output)
{
    private const int Clients = 6;

    private const int Cids = 10;

    /// <summary>Operations of a client in a history: with the last reads, no CID has more than can be checked.</summary>
    private const int OperationsPerClient = 80;

    [Fact]
    public Task Pins_of_three_peers_are_linearizable_while_processes_fail() => RecordAsync(peers: 3, histories: 10);

    internal async Task RecordAsync(int peers, int histories)
    {
        var seed = Environment.GetEnvironmentVariable("HISTORY_SEED") is { Length: > 0 } given ? int.Parse(given) : Random.Shared.Next();
        output.WriteLine($"HISTORY_SEED={seed}");
        var random = new Random(seed);
        await using var cluster = await HistoryCluster.StartAsync(peers);
        var (known, unknown) = (0, 0);
        for (var history = 0; history < histories; history++)
        {
            string[] cids = [.. Enumerable.Range(0, Cids).Select(number => InlineCids.Create(700_000 + history, number))];
            HistoryClient[] clients = [.. Enumerable.Range(0, Clients).Select(number => new HistoryClient(cluster, cids, number, random.Next()))];
            using var stop = new CancellationTokenSource();
            var working = Task.WhenAll(clients.Select(client => client.RunAsync(OperationsPerClient, stop.Token)));
            var fault = await FailAsync(cluster, history, random);
            await cluster.WaitUntilReadyAsync();
            await working;

            // Every acknowledged write is there when all are back, at every peer.
            await Task.WhenAll(clients.Zip(cluster.Peers).SelectMany(pair => cids.Select(cid => (pair.First, pair.Second, cid))).GroupBy(read => read.First)
                .Select(async reads =>
                {
                    foreach (var (client, peer, cid) in reads)
                        await client.ReadAsync(peer, cid);
                }));
            foreach (var cid in cids)
            {
                RegisterOperation[] operations = [.. clients.SelectMany(client => client.Operations[cid]).OrderBy(operation => operation.Start)];
                known += operations.Count(operation => operation.IsKnown);
                unknown += operations.Count(operation => !operation.IsKnown);
                Assert.True(
                    LinearizabilityChecker.IsLinearizable(operations),
                    $"history {history} ({fault}) of {cid} is not linearizable:\n{string.Join('\n', (object[])operations)}\n{cluster.Logs()}");
            }
        }

        output.WriteLine($"{histories} histories with {known} operations answered and {unknown} not");
        Assert.True(known > unknown, $"only {known} operations have an answer, {unknown} have none\n{cluster.Logs()}");
    }

    /// <summary>Lets something fail and brings it back; the pause of a process or link is long enough for an election.</summary>
    private static async Task<string> FailAsync(HistoryCluster cluster, int history, Random random)
    {
        var victim = cluster.Peers[random.Next(cluster.Peers.Count)];
        var pause = TimeSpan.FromMilliseconds(random.Next(200, 2500));
        await Task.Delay(random.Next(100));
        switch (history % 5)
        {
            case 0:
                await victim.KillAsync();
                await Task.Delay(pause);
                victim.Start();
                return $"{victim.Id} was killed for {pause.TotalMilliseconds} ms";
            case 1:
                var pid = victim.NetworkProcess!.Value;
                ProcessTable.Signal(pid, ProcessTable.SigStop);
                await Task.Delay(pause);
                ProcessTable.Signal(pid, ProcessTable.SigCont);
                return $"{victim.Id} was paused for {pause.TotalMilliseconds} ms";
            case 2:
                cluster.Separate(LinkState.Cut, victim);
                await Task.Delay(pause);
                cluster.Separate(LinkState.Open);
                return $"{victim.Id} was cut off for {pause.TotalMilliseconds} ms";
            case 3:
                cluster.Separate(LinkState.Silent, victim);
                await Task.Delay(pause);
                cluster.Separate(LinkState.Open);
                return $"nothing passed from and to {victim.Id} for {pause.TotalMilliseconds} ms";
            default:
                await Task.WhenAll(cluster.Peers.Select(peer => peer.KillAsync()));
                foreach (var peer in cluster.Peers)
                    peer.Start();
                return "all were killed at once";
        }
    }
}
