using System.Security.Cryptography;
using System.Text;
using Cluster.Model;
using Ipld;
using static Cluster.Pinset.SystemRecords.SystemRecordCodec;

namespace Cluster.Pinset.SystemRecords;

/// <summary>Converts users and keys to and from meta-pins. A record that cannot be read grants nothing.</summary>
public static class AccessRecordCodec
{
    /// <summary>Start of every CID: version 1, raw, an identity hash of 29 bytes. A type and a hash of the name follow.</summary>
    internal static readonly byte[] CidPrefix = [1, 0x55, 0, 29, .. "cluster-user"u8];

    /// <summary>Creates the record whose presence closes the APIs.</summary>
    public static Pin CreateClosingPin() => Create('c', "credentials required", DateTimeOffset.UnixEpoch);

    public static Pin ToPin(this User user) => Create(
        'u',
        user.Name,
        user.Created,
        [
            ("role", (int)user.Role),
            ("pins", user.MaxPins),
            ("bytes", user.MaxBytes),
            ("replication", user.MaxReplication),
            ("rate", user.MaxRequestsPerSecond),
            ("timeout", (long)user.FetchTimeout.TotalSeconds),
            .. Optional("namesake", user.FollowsNamesake ? "1" : string.Empty),
            .. Optional("adopts", user.AdoptsPins ? "1" : string.Empty),
        ]);

    public static Pin ToPin(this ApiKey key) => Create(
        'k',
        key.Hash,
        key.Created,
        [
            ("user", key.User),
            ("user-since", key.UserCreated.ToUnixTimeMilliseconds()),
            ("label", key.Label),
            ("until", key.Expires?.ToUnixTimeMilliseconds() ?? 0),
            .. Optional("after", key.Predecessors),
        ]);

    public static Pin ToPin(this Suspension suspension) =>
        Create('s', suspension.User, suspension.Created, ("user-since", suspension.UserCreated.ToUnixTimeMilliseconds()));

    public static Pin ToPin(this KeyRevocation revocation) =>
        Create(
            'r',
            revocation.FirstId,
            revocation.Created,
            [("user", revocation.User), .. Optional("with-user", revocation.EndedWithUser ? "1" : string.Empty)]);

    public static Pin ToPin(this UserRemoval removal) => Create(
        'd',
        FormattableString.Invariant($"{removal.User}/{removal.UserCreated.ToUnixTimeMilliseconds()}"),
        removal.Created,
        ("user", removal.User),
        ("user-since", removal.UserCreated.ToUnixTimeMilliseconds()));

    public static Pin ToPin(this LastHandover handover) =>
        Create('h', "last handover", handover.Created, ("giver", handover.Giver), ("receiver", handover.Receiver));

    /// <summary>Returns null if the pin is no valid record of a user.</summary>
    public static User? ReadUser(Pin pin) =>
        IsType(pin, 'u') && pin.Options.Name.Length > 0 && ReadTime(pin, "since") is { } since
        && ReadNumber(pin, "role", max: (int)UserRole.Pin) is > 0 and { } role
        && ReadNumber(pin, "timeout", max: int.MaxValue) is { } timeout
        && ReadNumber(pin, "pins") is { } pins && ReadNumber(pin, "bytes") is { } bytes
        && ReadNumber(pin, "replication", max: int.MaxValue) is { } replication
        && ReadNumber(pin, "rate", max: int.MaxValue) is { } rate
            ? new User(pin.Options.Name, (UserRole)role, since)
            {
                MaxPins = pins,
                MaxBytes = bytes,
                MaxReplication = (int)replication,
                MaxRequestsPerSecond = (int)rate,
                FetchTimeout = TimeSpan.FromSeconds(timeout),
                FollowsNamesake = ReadText(pin, "namesake").Length > 0,
                AdoptsPins = ReadText(pin, "adopts").Length > 0,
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
                Predecessors = ReadText(pin, "after"),
            }
            : null;

    /// <summary>Returns null if the pin is no valid record of a suspension.</summary>
    public static Suspension? ReadSuspension(Pin pin) =>
        IsType(pin, 's') && ReadTime(pin, "user-since") is { } userSince && ReadTime(pin, "since") is { } since
            ? new(pin.Options.Name, userSince, since)
            : null;

    /// <summary>Returns null if the pin is no valid record of a revocation.</summary>
    public static KeyRevocation? ReadRevocation(Pin pin) =>
        IsType(pin, 'r') && ReadTime(pin, "since") is { } since
            ? new(pin.Options.Name, ReadText(pin, "user"), since) { EndedWithUser = ReadText(pin, "with-user").Length > 0 }
            : null;

    /// <summary>Returns null if the pin is no valid record of a user's removal.</summary>
    public static UserRemoval? ReadRemoval(Pin pin) =>
        IsType(pin, 'd') && ReadTime(pin, "user-since") is { } userSince && ReadTime(pin, "since") is { } since
            ? new(ReadText(pin, "user"), userSince, since)
            : null;

    /// <summary>Returns null if the pin is no valid record of a handover.</summary>
    public static LastHandover? ReadHandover(Pin pin) =>
        IsType(pin, 'h') && ReadTime(pin, "since") is { } since ? new(ReadText(pin, "giver"), ReadText(pin, "receiver"), since) : null;

    /// <summary>Returns whether a pin is the record that closes the APIs.</summary>
    public static bool IsClosing(Pin pin) => IsType(pin, 'c');

    private static bool IsType(Pin pin, char type) => pin.Type == PinType.Meta && pin.Cid == GetCid(type, pin.Options.Name);

    private static (string, IConvertible)[] Optional(string key, string value) => value.Length > 0 ? [(key, value)] : [];

    private static Cid GetCid(char type, string name) =>
        Cid.FromBytes([.. CidPrefix, (byte)type, .. SHA256.HashData(Encoding.UTF8.GetBytes(name)).AsSpan(0, 16)]);

    private static Pin Create(char type, string name, DateTimeOffset created, params (string Key, IConvertible Value)[] fields) =>
        CreateSince(GetCid(type, name), name, created, fields);
}
