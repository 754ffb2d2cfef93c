using System.Diagnostics.Metrics;
using Cluster.Consensus.Users;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.Users.UserActions;

namespace Cluster.Consensus.Tests.Users;

public sealed class UsageMetricsTests
{
    [Fact]
    public async Task Only_the_largest_users_have_series_and_the_sum_stays_right()
    {
        await using var peer = new TestPeer();
        User[] users = [.. Enumerable.Range(1, UsageMetrics.MaxUsers + 3).Select(i => Alice with { Name = $"u{i}", MaxBytes = 500 })];
        await peer.ForceAsync([.. users.Select(user => user.ToPin())]);
        foreach (var (i, user) in users.Index())
            await user.UploadAsync(peer, i, bytes: i + 1);
        using var meter = new Meter(nameof(UsageMetricsTests));
        UsageMetrics.Register(meter, peer.State);
        var series = new Dictionary<string, long>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter == meter)
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => series.Add($"{instrument.Name} {tags[0].Value}", value));
        listener.Start();

        listener.RecordObservableInstruments();

        Assert.Equal((3 * UsageMetrics.MaxUsers) + 2, series.Count);
        Assert.Equal((1 + 2 + 3, 3), (series["ipfscluster_user_bytes (others)"], series["ipfscluster_user_pins (others)"]));
        Assert.Equal((4, 500), (series["ipfscluster_user_bytes u4"], series["ipfscluster_user_max_bytes u4"]));
    }
}
