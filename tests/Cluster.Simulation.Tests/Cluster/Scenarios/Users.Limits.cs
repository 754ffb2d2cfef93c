using Google.Protobuf.WellKnownTypes;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Simulation.Tests.Clusters;

/// <content>Owners with a fetch timeout and a quota of bytes, in the runs that have <see cref="SimCluster.HasLimits"/>.</content>
internal sealed partial class Users
{
    public Task PinAsOwnerAsync() => PinAsync(PickContent(isUnused: _random.OneIn(2)), _random.Pick(Owners), PickOptions());

    /// <summary>Pins new content without allocations, so that a peer which is cut off knows of no other holder.</summary>
    public Task PinEverywhereAsOwnerAsync() =>
        PinAsync(PickContent(isUnused: true), _random.Pick(Owners), new() { ReplicationFactorMin = -1, ReplicationFactorMax = -1 });

    /// <summary>The timeout is shorter than most faults. The quota is passed by a part of the second or third content.</summary>
    private Api.UserLimits? ChooseLimits(string user) => !cluster.HasLimits || !Owners.Contains(user) ? null : new()
    {
        FetchTimeout = Duration.FromTimeSpan(TimeSpan.FromSeconds(12)),
        MaxBytes = _random.Pick([0, 2, 4]) is > 0 and var blocks ? (long)((blocks + 0.5) * Content.BlockBytes) : 0,
    };
}
