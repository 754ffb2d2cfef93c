using Cluster.Consensus.Pinning;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.Users.UserActions;

namespace Cluster.Consensus.Tests.Pinning;

/// <summary>A user pays once for the blocks that versions share, whichever of the versions stay.</summary>
public sealed class SharedVersionTests : IAsyncLifetime
{
    private const long Size = 1_000_000;

    private readonly TestPeer _peer = new();

    public async ValueTask InitializeAsync()
    {
        _peer.HaveFreeSpace(0, 1, 2);
        await _peer.ForceAsync(Alice.ToPin());
    }

    public async ValueTask DisposeAsync() => await _peer.DisposeAsync();

    [Fact]
    public async Task Monthly_versions_among_thirty_daily_ones_share_their_charge()
    {
        const int Days = 130;
        const int Daily = 30;
        var start = _peer.Clock.GetUtcNow();
        await Alice.UploadAsync(_peer, 0, Size);
        for (var day = 1; day <= Days; day++)
        {
            _peer.Clock.Advance(TimeSpan.FromDays(1));
            _peer.HaveFreeSpace(0, 1, 2);
            var intent = new PinIntent(Alice.GetScope(), TestPeer.Request(day), new IntentPurpose.Upload(Size))
            {
                Sources = new() { Base = TestPeer.Cid(day - 1), ResentBytes = Size - 1 },
            };
            await _peer.Operations.WriteAsync(intent, default);
            if (day >= Daily && start.AddDays(day - Daily + 1).Day != 1)
                await Alice.UnpinAsync(_peer, day - Daily);
        }

        var usage = _peer.State.Owners.GetUsage(Alice.Name);
        Assert.Equal(Daily + 3, usage.Pins);
        Assert.InRange(usage.Bytes, Size, Size + Days);
    }
}
