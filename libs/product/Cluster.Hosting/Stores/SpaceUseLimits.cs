namespace Cluster.Hosting.Stores;

/// <summary>The limits of the list of what holds space, on which the tracker and the connector must agree.</summary>
public static class SpaceUseLimits
{
    /// <summary>The most uploads without a record that the list names.</summary>
    public const int MaxUploads = 4096;

    /// <summary>The running time after which a settled upload without a record is spare.</summary>
    public static readonly TimeSpan OrphanTtl = TimeSpan.FromHours(1);
}
