using System.Text;
using Cluster.Model;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Ipld;
using Libp2p;

namespace Cluster.Hosting.Reflection;

/// <summary>
/// A second form of the package <c>ipfscluster.v1</c>, in which CIDs, peer IDs and multiaddresses are strings. A client that learns the
/// contracts by reflection selects it with one header. The kind of a field follows from its name.
/// </summary>
public static class TextIdentifiers
{
    /// <summary>The name of the request header.</summary>
    public const string Header = "identifiers";

    /// <summary>The value of the request header.</summary>
    public const string HeaderValue = "text";

    internal const string Package = "ipfscluster.v1";

    private const int MaxDepth = 32;

    /// <summary>Above all real identifiers. Decoding base58 takes quadratic time.</summary>
    private const int MaxTextBytes = 4096;

    private enum Kind
    {
        None,
        Cid,
        Peer,
        Address,
    }

    /// <summary>Rewrites a serialized message whose identifiers are text.</summary>
    /// <exception cref="FormatException">The message or an identifier is malformed.</exception>
    public static byte[] ToBinary(MessageDescriptor type, ReadOnlySpan<byte> message) => Rewrite(type, message, Parse, 0);

    /// <summary>Rewrites a serialized message whose identifiers are binary.</summary>
    /// <exception cref="FormatException">The message or an identifier is malformed.</exception>
    public static byte[] ToText(MessageDescriptor type, ReadOnlySpan<byte> message) => Rewrite(type, message, Format, 0);

    /// <summary>Returns the serialized descriptor of a file, with strings for identifiers.</summary>
    internal static ByteString Describe(ByteString serializedFile)
    {
        var file = FileDescriptorProto.Parser.ParseFrom(serializedFile);
        if (file.Package != Package)
            return serializedFile;
        for (var messages = new Queue<DescriptorProto>(file.MessageType); messages.TryDequeue(out var message);)
        {
            foreach (var field in message.Field)
            {
                if (field.Type == FieldDescriptorProto.Types.Type.Bytes && GetKind(message.Name, field.Name) != Kind.None)
                    field.Type = FieldDescriptorProto.Types.Type.String;
            }

            foreach (var nested in message.NestedType)
                messages.Enqueue(nested);
        }

        return file.ToByteString();
    }

    private static Kind GetKind(string message, string field) => (message, field) switch
    {
        (_, "cid" or "cids" or "pin" or "pins" or "pin_update" or "reference" or "roots" or "anchors") => Kind.Cid,
        ("RepoGcKey", "key") or (_, "after" or "after_cid") => Kind.Cid,
        (_, "peer" or "peers" or "allocations" or "user_allocations" or "leaving_peers" or "cluster_id" or "cluster_peers") => Kind.Peer,
        (_, "excluded" or "held_by" or "leader" or "stopping" or "trusted_peers") => Kind.Peer,
        ("PeerInfo" or "NamedPeer" or "Peer", "id") or ("Item", "from" or "to") => Kind.Peer,
        (_, "address" or "addresses" or "cluster_peers_addresses" or "origins") => Kind.Address,
        _ => Kind.None,
    };

    private static byte[] Rewrite(
        MessageDescriptor type, ReadOnlySpan<byte> message, Func<Kind, ReadOnlySpan<byte>, byte[]> convert, int depth)
    {
        if (depth > MaxDepth)
            throw new FormatException($"{type.Name} is nested too deeply");
        using var result = new MemoryStream(message.Length);
        using var writer = new CodedOutputStream(result, 64, leaveOpen: true);
        for (var reader = new ProtobufReader(message, type.Name); reader.Next();)
        {
            var field = reader.Content.IsEmpty || type.File.Package != Package ? null : type.FindFieldByNumber(reader.Field);
            var content = field?.FieldType switch
            {
                FieldType.Message => Rewrite(field.MessageType, reader.Content, convert, depth + 1),
                FieldType.Bytes when GetKind(type.Name, field.Name) is not Kind.None and var kind => convert(kind, reader.Content),
                _ => null,
            };
            if (content is not null)
            {
                writer.WriteTag(reader.Field, WireFormat.WireType.LengthDelimited);
                writer.WriteLength(content.Length);
                writer.Flush();
            }

            result.Write(content is null ? reader.RawField : content);
        }

        return result.ToArray();
    }

    private static byte[] Parse(Kind kind, ReadOnlySpan<byte> bytes)
    {
        var text = bytes.Length <= MaxTextBytes
            ? Encoding.UTF8.GetString(bytes)
            : throw new FormatException($"an identifier has more than {MaxTextBytes} characters");
        string? error;
        return kind switch
        {
            Kind.Cid => Cid.TryParse(text, out var cid, out error) ? cid.Memory.ToArray() : throw Reject("CID"),
            Kind.Peer => PeerId.TryParse(text, out var peer, out error) ? peer.Memory.ToArray() : throw Reject("peer ID"),
            _ => Multiaddr.TryParse(text, out var address, out error) ? address.Memory.ToArray() : throw Reject("multiaddress"),
        };

        FormatException Reject(string name) => new($"invalid {name} \"{text}\": {error}");
    }

    private static byte[] Format(Kind kind, ReadOnlySpan<byte> bytes) => Encoding.UTF8.GetBytes(kind switch
    {
        Kind.Cid => Cid.FromBytes(bytes).ToString(),
        Kind.Peer => PeerId.FromBytes(bytes).ToString(),
        _ => Multiaddr.FromBytes(bytes).ToString(),
    });
}
