using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Cluster.Model;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>Converts users and keys to and from meta-pins. A record that cannot be read grants nothing.</summary>
public static class AccessRecordCodec
{
    private const long MaxMilliseconds = 253_402_300_799_999;

    /// <summary>Start of every CID: version 1, raw, an identity hash of 29 bytes. A type and a hash of the name follow.</summary>
    internal static readonly byte[] CidPrefix = [1, 0x55, 0, 29, .. "cluster-user"u8];

    /// <summary>Creates the record whose presence closes the APIs.</summary>
    public static Pin CreateClosingPin() => Create('c', "credentials required", DateTimeOffset.UnixEpoch);

    public static Pin ToPin(this User user) => Create(
        'u',
        user.Name,
        user.Created,
        ("role", (int)user.Role),
        ("pins", user.MaxPins),
        ("bytes", user.MaxBytes),
        ("replication", user.MaxReplication),
        ("rate", user.MaxRequestsPerSecond),
        ("timeout", (long)user.FetchTimeout.TotalSeconds));

    public static Pin ToPin(this ApiKey key) => Create(
        'k',
        key.Hash,
        key.Created,
        ("user", key.User),
        ("user-since", key.UserCreated.ToUnixTimeMilliseconds()),
        ("label", key.Label),
        ("until", key.Expires?.ToUnixTimeMilliseconds() ?? 0));

    /// <summary>Returns null if the pin is no valid record of a user.</summary>
    public static User? ReadUser(Pin pin) =>
        IsType(pin, 'u') && pin.Options.Name.Length > 0 && ReadTime(pin, "since") is { } since
        && Read(pin, "role", (int)UserRole.Pin) is > 0 and { } role && Read(pin, "timeout", int.MaxValue) is { } timeout
        && Read(pin, "pins") is { } pins && Read(pin, "bytes") is { } bytes
        && Read(pin, "replication", int.MaxValue) is { } replication && Read(pin, "rate", int.MaxValue) is { } rate
            ? new User(pin.Options.Name, (UserRole)role, since)
            {
                MaxPins = pins,
                MaxBytes = bytes,
                MaxReplication = (int)replication,
                MaxRequestsPerSecond = (int)rate,
                FetchTimeout = TimeSpan.FromSeconds(timeout),
            }
            : null;

    /// <summary>Returns null if the pin is no valid record of a key.</summary>
    public static ApiKey? ReadKey(Pin pin) =>
        IsType(pin, 'k') && pin.Options is { Name.Length: 2 * SHA256.HashSizeInBytes, Metadata: { } metadata }
        && metadata.TryGetValue("user", out var user) && ReadTime(pin, "user-since") is { } userSince
        && ReadTime(pin, "since") is { } since && ReadTime(pin, "until") is { } until
            ? new ApiKey(pin.Options.Name, user, userSince, since)
            {
                Label = metadata.GetValueOrDefault("label", string.Empty),
                Expires = until == DateTimeOffset.UnixEpoch ? null : until,
            }
            : null;

    internal static bool IsClosing(Pin pin) => IsType(pin, 'c');

    private static bool IsType(Pin pin, char type) => pin.Type == PinType.Meta && pin.Cid == GetCid(type, pin.Options.Name);

    private static Cid GetCid(char type, string name) =>
        Cid.FromBytes([.. CidPrefix, (byte)type, .. SHA256.HashData(Encoding.UTF8.GetBytes(name)).AsSpan(0, 16)]);

    private static long? Read(Pin pin, string key, long max = long.MaxValue) =>
        long.TryParse(pin.Options.Metadata?.GetValueOrDefault(key), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && number <= max ? number : null;

    private static DateTimeOffset? ReadTime(Pin pin, string key) =>
        Read(pin, key, MaxMilliseconds) is { } milliseconds ? DateTimeOffset.FromUnixTimeMilliseconds(milliseconds) : null;

    private static Pin Create(char type, string name, DateTimeOffset created, params (string Key, IConvertible Value)[] fields) => new()
    {
        Cid = GetCid(type, name),
        Type = PinType.Meta,
        Allocations = [],
        MaxDepth = PinDepth.Recursive,
        Timestamp = GoTime.FromUnix(created.ToUnixTimeSeconds()),
        Options = new PinOptions
        {
            Replication = ReplicationFactors.AllPeers,
            Name = name,
            Metadata = Metadata.From(fields.Append((Key: "since", Value: created.ToUnixTimeMilliseconds()))
                .Select(field => KeyValuePair.Create(field.Key, field.Value.ToString(CultureInfo.InvariantCulture)))),
        },
    };
}
