using Cluster.Pinset;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Users;

/// <summary>Reads what users store. It costs a row for each user, whatever the number of pins.</summary>
internal static class UsageReader
{
    /// <summary>Returns whether a name has pins, owns a site or is charged for anything. Its user need not exist.</summary>
    public static bool HasContent(PinStore state, string name) =>
        state.Owners.GetUsage(name) != default || state.Sites.Current.Sites.Any(site => site.Owner == name);

    /// <summary>Lists the removed users for whom <see cref="HasContent"/> is true, by name.</summary>
    public static List<Api.User> ListRemoved(PinStore state)
    {
        using var snapshot = state.CreateSnapshot();
        var users = state.Access.Current.Users;
        var names = snapshot.Owned.ListOwners().Union(state.Sites.Current.Sites.Select(static site => site.Owner));
        return [.. names.Where(name => name.Length > 0 && !users.ContainsKey(name)).Order(StringComparer.Ordinal).Select(Describe)];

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
