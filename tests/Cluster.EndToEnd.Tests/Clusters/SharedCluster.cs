namespace Cluster.EndToEnd.Tests.Clusters;

/// <summary>The base of the fixtures that keep one cluster running for all tests of a class or a collection.</summary>
public abstract class SharedCluster : IAsyncLifetime
{
    private LocalCluster? _cluster;

    public LocalCluster Cluster => _cluster ?? throw new InvalidOperationException("The cluster has not been started.");

    public string AdminKey => Cluster.AdminKey;

    /// <summary>A folder for the files of the tests.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("cluster-files-").FullName;

    protected abstract ClusterBuilder Builder { get; }

    /// <summary>The attribute of the tests. If it skips them, xunit still creates the fixture, which then starts nothing.</summary>
    protected virtual FactAttribute Requirement => new();

    public async ValueTask InitializeAsync()
    {
        if (Requirement.Skip is not null)
            return;
        _cluster = await Builder.StartAsync();
        await PrepareAsync();
    }

    public virtual async ValueTask DisposeAsync()
    {
        if (_cluster is not null)
            await _cluster.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
    }

    /// <summary>Adds what the tests expect to find in the running cluster.</summary>
    protected virtual Task PrepareAsync() => Task.CompletedTask;
}
