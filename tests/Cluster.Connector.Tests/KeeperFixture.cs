using System.Diagnostics.Metrics;
using Cluster.Connector.Blocks;
using Cluster.Connector.Deletion;
using Cluster.Connector.Healing;
using Cluster.Connector.Space;
using Cluster.Connector.Uploads;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Connector.Tests;

/// <summary>The parts of a connector that keep and delete pins.</summary>
internal sealed class KeeperFixture(KuboClient kubo, string folder, TimeProvider? timeProvider = null)
{
    private readonly TimeProvider _timeProvider = timeProvider ?? TimeProvider.System;

    public FetchGate Fetches { get; init; } = new();

    /// <summary>By default the table keeps no rows.</summary>
    public BlockIndex Blocks { get; init; } = new(kubo, new(null, TimeProvider.System, NullLogger.Instance));

    public Deleter Deleter => field ??= new(kubo, Blocks, Uploads, Fetches, _timeProvider, NullLogger.Instance);

    private UploadRecords Uploads => field ??= new(folder, _timeProvider, NullLogger.Instance);

    /// <summary>Creates a verifier without a tracker, so its checks must not meet the hashes of other copies.</summary>
    public static ContentVerifier CreateVerifier(KuboClient kubo, IBlockRepository repository, PinSuspender pins, Meter meter) =>
        new(kubo, new(repository.Blocks, kubo, null!, TimeProvider.System), repository, pins, new(1 << 30, TimeProvider.System), meter);

    public PinKeeper CreateKeeper(FakePinset? pinset = null, PinSuspender? suspended = null) =>
        new(kubo, Uploads, Deleter, pinset ?? new(), _timeProvider, NullLogger.Instance) { Suspended = suspended };
}
