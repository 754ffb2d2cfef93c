using Cluster.Pinset.Claims;

namespace Cluster.Pinset.CrdtStore;

/// <summary>
/// The field <c>join</c> (109) of an administrator's write that must not weaken the writes below it. It is the first field, so that it is
/// recognized without parsing.
/// </summary>
public static class JoinCodec
{
    public static ClaimJoin Read(ReadOnlySpan<byte> value) =>
        value is [0xE8, 0x06, ((byte)ClaimJoin.Relabeling or (byte)ClaimJoin.Borrowing) and var join, ..]
            ? (ClaimJoin)join
            : ClaimJoin.None;

    public static byte[] Write(byte[] value, ClaimJoin join) => join == ClaimJoin.None ? value : [0xE8, 0x06, (byte)join, .. value];
}
