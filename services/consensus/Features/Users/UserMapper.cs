using Cluster.Pinset.SystemRecords;
using Google.Protobuf.WellKnownTypes;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Users;

/// <summary>Converts users and keys to messages, and checks the values that clients send.</summary>
internal static class UserMapper
{
    private const int MaxNameLength = 64;

    public static Api.User ToMessage(this User user, OwnerUsage usage) => new()
    {
        Name = user.Name,
        Role = (Api.UserRole)user.Role,
        Limits = new()
        {
            MaxPins = user.MaxPins,
            MaxBytes = user.MaxBytes,
            MaxReplication = user.MaxReplication,
            MaxRequestsPerSecond = user.MaxRequestsPerSecond,
            FetchTimeout = user.FetchTimeout.ToDuration(),
        },
        UsedPins = usage.Pins,
        UsedBytes = usage.Bytes,
        CreateTime = user.Created.ToTimestamp(),
        SuspendTime = user.Suspended?.ToTimestamp(),
    };

    public static Api.Key ToMessage(this ApiKey key) => new()
    {
        Id = key.Id,
        User = key.User,
        Label = key.Label,
        CreateTime = key.Created.ToTimestamp(),
        ExpireTime = key.Expires?.ToTimestamp(),
        PreviousId = key.PreviousId,
    };

    /// <summary>Returns a name that is safe in paths, logs and terminals.</summary>
    public static string CheckName(string name) =>
        name.Length is > 0 and <= MaxNameLength && char.IsAsciiLetterOrDigit(name[0])
        && name.All(each => char.IsAsciiLetterOrDigit(each) || each is '.' or '_' or '-' or '@' or '+')
            ? name
            : throw Invalid($"a user's name has 1 to {MaxNameLength} ASCII letters, digits and ._-@+, and starts with a letter or digit");

    /// <summary>Returns a user with the role and the limits that are given. The other limits stay, whatever the role.</summary>
    public static User Apply(this User user, Api.UserRole role, Api.UserLimits? given)
    {
        if (role is < 0 or > Api.UserRole.Pin)
            throw Invalid("the role must be admin, read or pin");
        given ??= new();
        if (given is { MaxPins: < 0 } or { MaxBytes: < 0 } or { MaxReplication: < 0 } or { MaxRequestsPerSecond: < 0 })
            throw Invalid("a limit cannot be negative: give 0 for none");
        var changed = user with
        {
            Role = role == Api.UserRole.Unspecified ? user.Role : (UserRole)role,
            MaxPins = given.HasMaxPins ? given.MaxPins : user.MaxPins,
            MaxBytes = given.HasMaxBytes ? given.MaxBytes : user.MaxBytes,
            MaxReplication = given.HasMaxReplication ? given.MaxReplication : user.MaxReplication,
            MaxRequestsPerSecond = given.HasMaxRequestsPerSecond ? given.MaxRequestsPerSecond : user.MaxRequestsPerSecond,
            FetchTimeout = given.FetchTimeout is { } timeout ? ToWholeSeconds(timeout, "the fetch timeout") : user.FetchTimeout,
        };
        var setsLimit = IsSet(user.MaxPins, changed.MaxPins) || IsSet(user.MaxBytes, changed.MaxBytes)
            || IsSet(user.MaxReplication, changed.MaxReplication) || IsSet(user.FetchTimeout.Ticks, changed.FetchTimeout.Ticks);
        return changed.Role == UserRole.Pin || !setsLimit
            ? changed
            : throw Invalid("only the role pin owns pins: other roles can have a rate, but no other limit");

        static bool IsSet(long before, long after) => after != 0 && after != before;
    }

    /// <summary>Rounds a duration up.</summary>
    public static TimeSpan ToWholeSeconds(Duration duration, string name) => duration is { Seconds: >= 0 and < int.MaxValue, Nanos: >= 0 }
        ? TimeSpan.FromSeconds(duration.Seconds + Math.Sign(duration.Nanos))
        : throw Invalid($"{name} must be between 0 and 68 years");

    public static ClusterException Invalid(string text) => new(ClusterErrorKind.InvalidArgument, text);
}
