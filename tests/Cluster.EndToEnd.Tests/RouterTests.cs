using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using Libp2p.Tests.Networks;

namespace Cluster.EndToEnd.Tests;

/// <summary>A cluster whose peers are at home, behind routers that let nothing in.</summary>
[Trait("Category", "EndToEnd")]
public sealed class RouterTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cluster-routers-").FullName;
    private readonly string _secret = RandomNumberGenerator.GetHexString(64, lowercase: true);
    private readonly List<Process> _peers = [];
    private readonly StringBuilder _log = new();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        foreach (var peer in _peers)
        {
            peer.Kill(entireProcessTree: true);
            await peer.WaitForExitAsync();
            peer.Dispose();
        }

        Directory.Delete(_folder, recursive: true);
    }

    [NetworkFact]
    public async Task Peers_behind_two_routers_meet_through_a_public_one_and_then_directly()
    {
        await using var network = await Network.CreateAsync(
            """
            switch net; machine public; cable public 45.0.0.10/24 net eth0
            for n in 1 2; do
              switch lan$n; machine nat$n; machine home$n
              cable nat$n 45.0.0.$n/24 net wan; cable nat$n 10.$n.0.1/24 lan$n lan; cable home$n 10.$n.0.2/24 lan$n eth0
              gateway home$n 10.$n.0.1; router nat$n
            done
            """);
        var bootstrap = $"/ip4/45.0.0.10/tcp/9096/p2p/{await StartAsync(network, "public")}";
        await Task.WhenAll(StartAsync(network, "home1", "--bootstrap", bootstrap), StartAsync(network, "home2", "--bootstrap", bootstrap));

        foreach (var home in (string[])["home1", "home2"])
        {
            await Eventually.HoldsAsync(
                TimeSpan.FromMinutes(2),
                async () =>
                {
                    var list = await RunAsync([.. network.CommandOn(home), PublishedPrograms.Ctl, "peers", "ls"]);
                    return list.Split("| Sees 2 other peers").Length == 4 ? null : $"{home} does not see all peers: {list}";
                },
                () => _log.ToString());
        }
    }

    /// <summary>Starts a peer on a machine, without an IPFS daemon, and returns its peer id.</summary>
    private async Task<string> StartAsync(Network network, string machine, params string[] options)
    {
        var folder = Path.Combine(_folder, machine);
        await RunAsync(["env", $"CLUSTER_SECRET={_secret}", PublishedPrograms.Service, "--config", folder, "init"]);
        var listening = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        string[] command = [.. network.CommandOn(machine), PublishedPrograms.Service, "--config", folder, "daemon", .. options];
        var peer = PublishedPrograms.Start(command[0], command[1..], Take, Take);
        lock (_peers)
            _peers.Add(peer);
        await listening.Task.WaitAsync(TimeSpan.FromMinutes(1));
        return System.Text.Json.JsonElement.Parse(await File.ReadAllTextAsync(Path.Combine(folder, "identity.json"))).GetProperty("id").GetString()!;

        void Take(string line)
        {
            lock (_log)
                _log.Append(machine).Append(": ").AppendLine(line);
            if (line.Contains("listening on:", StringComparison.Ordinal))
                listening.TrySetResult();
        }
    }

    private static async Task<string> RunAsync(string[] command) => (await PublishedPrograms.RunAsync(command[0], command[1..])).Output;
}
