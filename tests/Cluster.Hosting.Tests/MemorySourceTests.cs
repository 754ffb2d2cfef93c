using Cluster.Hosting.Lifetime;

namespace Cluster.Hosting.Tests;

public sealed class MemorySourceTests
{
    private const long MiB = 1 << 20;

    [Theory]
    [InlineData(8192, 8192, 0, 8192)]
    [InlineData(8192, 1024, 0, 768)]
    [InlineData(768, 8192, 0, 768)]
    [InlineData(8192, 8192, 2048, 1536)]
    [InlineData(8192, 1024, 2048, 768)]
    [InlineData(1024, 1024, 8192, 1024)]
    public void The_least_of_all_sources_counts(long runtime, long shown, long configured, long expected)
    {
        string[] memoryInfo = [$"MemTotal:       {shown * 1024} kB", "MemFree:          917504 kB"];

        Assert.Equal(expected * MiB, MemoryBudget.FromSources(runtime * MiB, memoryInfo, configured * MiB).MachineBytes);
    }
}
