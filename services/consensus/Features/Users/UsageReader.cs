using Cluster.Pinset;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Users;

/// <summary>Reads what users store. It costs a row for each user, whatever the number of pins.</summary>
internal static class UsageReader
{
    /// <summary>Lists the removed users who still have pins, by name.</summary>
    public static List<Api.User> ListRemoved(PinStore state)
    {
        using var snapshot = state.CreateSnapshot();
        var users = state.Access.Current.Users;
        var removed = snapshot.Owned.ListOwners().Where(name => !users.ContainsKey(name)).Select(Describe);
        return [.. removed.Where(static user => user.UsedPins > 0)];

        Api.User Describe(string name)
        {
            var usage = snapshot.Owned.GetUsage(name);
            return new() { Name = name, UsedPins = usage.Pins, UsedBytes = usage.Bytes, Limits = new() };
        }
    }

    /// <summary>Lists the users who have the role <c>pin</c> or store something, removed ones included, by name.</summary>
    public static IEnumerable<Api.User> List(PinStore state) => state.Access.Current.Users.Values
        .Select(user => user.ToMessage(state.Owners.GetUsage(user.Name)))
        .Where(static user => user is { Role: Api.UserRole.Pin } or { UsedPins: > 0 } or { UsedBytes: > 0 })
        .Concat(ListRemoved(state))
        .OrderBy(static user => user.Name, StringComparer.Ordinal);
}
