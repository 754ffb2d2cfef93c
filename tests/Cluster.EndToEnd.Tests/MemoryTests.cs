using System.Globalization;
using Cluster.EndToEnd.Tests.Clusters;

namespace Cluster.EndToEnd.Tests;

/// <summary>The memory of a peer that has nothing to do.</summary>
[Trait("Category", "EndToEnd")]
public sealed class MemoryTests
{
    /// <summary>The program for the .NET runtime, which <c>./build --quick</c> writes, takes about three times as much as the native one.</summary>
    private static readonly int limit = File.Exists(Path.Combine(PublishedPrograms.Out, "ipfs-cluster.dll")) ? 450 : 112;

    [Fact]
    public async Task Six_idle_processes_share_112_MB()
    {
        await using var cluster = await ClusterBuilder.DefaultPeers().StartAsync();
        var peer = cluster.Peer;
        using var answer = await peer.Http.PostAsync(new Uri($"pins/{InlineCids.Create(92, 0)}", UriKind.Relative), null);
        Assert.True(answer.IsSuccessStatusCode);

        await Eventually.HoldsAsync(TimeSpan.FromMinutes(2), () =>
        {
            var memory = peer.Services().Append(new("ipfs-cluster-service", peer.Pid)).ToDictionary(process => process.Key, process => Megabytes(process.Value));
            var shares = string.Join(", ", memory.Select(static process => $"{process.Key} {process.Value:0}"));
            return Task.FromResult(memory.Values.Sum() <= limit ? null : $"more than {limit} MB: {shares}");
        });

        // The monitor hashes and encrypts nothing, so it shows whether the code that all services share loads OpenSSL.
        Assert.DoesNotContain("libcrypto", await File.ReadAllTextAsync($"/proc/{peer.Services()["cluster-monitor"]}/maps"));
    }

    /// <summary>The proportional set size: memory that processes share counts once.</summary>
    private static double Megabytes(int process)
    {
        var line = File.ReadLines($"/proc/{process}/smaps_rollup").First(static line => line.StartsWith("Pss:", StringComparison.Ordinal));
        return double.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1], CultureInfo.InvariantCulture) / 1000;
    }
}
