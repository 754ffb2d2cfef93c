using System.Buffers.Text;
using System.Security.Cryptography;
using Cluster.Contracts.V1;
using Cluster.Model.Configuration;
using Google.Protobuf;
using Libp2p;

namespace Cluster.Service.Setup;

/// <summary>The text of an invite: a prefix, then its protobuf and a checksum in base64url, which no shell changes.</summary>
internal static class InviteCodec
{
    public const int MaxLength = 64 * 1024;

    private const string Prefix = "invite1-";
    private const int ChecksumLength = 4;
    private const int KeyLength = 32;

    public static string Encode(Invite invite)
    {
        var body = invite.ToByteArray();
        return Prefix + Base64Url.EncodeToString([.. body, .. SHA256.HashData(body).AsSpan(0, ChecksumLength)]);
    }

    /// <summary>Reads an invite, alone or within its command, also if its line was wrapped.</summary>
    /// <exception cref="FormatException">There is no valid invite. The message does not repeat the text, which is secret.</exception>
    public static Invite Decode(string text)
    {
        if (text.Length > MaxLength)
            throw new FormatException("it is longer than 64 KiB, which no invite is");
        text = string.Concat(text.Where(static c => !char.IsWhiteSpace(c)));
        var start = text.IndexOf(Prefix, StringComparison.Ordinal);
        if (start < 0)
            throw new FormatException($"an invite begins with \"{Prefix}\"; \"ipfs-cluster-service invite\" prints one on a member");
        var rest = text[(start + Prefix.Length)..].Split("ipfs-cluster-service")[0];
        var code = string.Concat(rest.TakeWhile(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_'));
        var bytes = Base64Url.IsValid(code) ? Base64Url.DecodeFromChars(code) : [];
        var body = bytes.AsSpan(0, Math.Max(0, bytes.Length - ChecksumLength));
        if (!bytes.AsSpan().EndsWith(SHA256.HashData(body).AsSpan(0, ChecksumLength)))
            throw new FormatException("it is incomplete or was changed; copy it again");
        return Parse(body);
    }

    /// <summary>Reads the protobuf of an invite.</summary>
    /// <exception cref="FormatException">It is invalid.</exception>
    internal static Invite Parse(ReadOnlySpan<byte> body)
    {
        const string Unknown = "it has settings that this program does not know; install the release of the inviting peer";
        try
        {
            var invite = Invite.Parser.ParseFrom(body);
            return IsValid(invite) ? invite : throw new FormatException(Unknown);
        }
        catch (InvalidProtocolBufferException error)
        {
            throw new FormatException(Unknown, error);
        }
    }

    private static bool IsValid(Invite invite) =>
        invite is { Secret.Length: 0 or KeyLength, Consensus: "crdt" or "raft", Addresses.Count: > 0 }
        && (invite.IpfsNetwork.Length == 0 || IpfsNetworks.Contains(invite.IpfsNetwork))
        && invite.SwarmKey.Length == (invite.IpfsNetwork == IpfsNetworks.Private ? KeyLength : 0)
        && invite.Addresses.All(static bytes => Multiaddr.TryFromBytes(bytes.Span, out var address, out _) && address.PeerId is not null)
        && invite.TrustedPeers.All(static bytes => PeerId.TryFromBytes(bytes.Span, out _, out _));
}
