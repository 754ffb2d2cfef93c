using System.Diagnostics.Metrics;
using Cluster.Pinset;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Users;

/// <summary>The gauges of what users store. Only the largest users get series of their own, which bounds a scrape.</summary>
public static class UsageMetrics
{
    /// <summary>The number of users who have their own series.</summary>
    public const int MaxUsers = 100;

    /// <summary>The label for the sum of all further users. No user can have this name.</summary>
    public const string Others = "(others)";

    public static void Register(Meter meter, PinStore state)
    {
        Add("ipfscluster_user_pins", "Number of pins of a user", static user => user.UsedPins);
        Add("ipfscluster_user_bytes", "Bytes that count against the quota of a user", static user => user.UsedBytes);
        Add("ipfscluster_user_max_pins", "Limit of the pins of a user", static user => user.Limits.MaxPins, isLimit: true);
        Add("ipfscluster_user_max_bytes", "Limit of the bytes of a user", static user => user.Limits.MaxBytes, isLimit: true);

        void Add(string name, string description, Func<Api.User, long> read, bool isLimit = false) => meter.CreateObservableGauge(
            name,
            () => ListLargest(state).Where(user => !isLimit || (user.Role == Api.UserRole.Pin && read(user) > 0))
                .Select(user => new Measurement<long>(read(user), new KeyValuePair<string, object?>("user", user.Name))),
            description: description);
    }

    private static List<Api.User> ListLargest(PinStore state)
    {
        var users = UsageReader.List(state).OrderByDescending(static user => (user.UsedBytes, user.UsedPins)).ToList();
        if (users.Count <= MaxUsers)
            return users;
        var rest = users[MaxUsers..];
        var (pins, bytes) = (rest.Sum(static user => user.UsedPins), rest.Sum(static user => user.UsedBytes));
        return [.. users[..MaxUsers], new() { Name = Others, UsedPins = pins, UsedBytes = bytes }];
    }
}
