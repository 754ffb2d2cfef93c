using Google.Protobuf;
using Grpc.Core;
using Ipld;
using Libp2p;

namespace Cluster.Contracts;

/// <summary>Converts CIDs, peer IDs and multiaddresses to and from the binary form that messages carry.</summary>
public static class IdentifierMapper
{
    /// <summary>Returns the binary form, which is empty for an undefined CID.</summary>
    public static ByteString ToByteString(this Cid cid) => cid.IsDefined ? UnsafeByteOperations.UnsafeWrap(cid.Memory) : ByteString.Empty;

    /// <summary>Returns the binary form, which is empty for an undefined peer ID.</summary>
    public static ByteString ToByteString(this PeerId peer) => peer.IsDefined ? UnsafeByteOperations.UnsafeWrap(peer.Memory) : ByteString.Empty;

    /// <summary>Returns the binary form.</summary>
    public static ByteString ToByteString(this Multiaddr address)
    {
        ArgumentNullException.ThrowIfNull(address);
        return UnsafeByteOperations.UnsafeWrap(address.Memory);
    }

    /// <summary>Reads a CID.</summary>
    /// <param name="bytes">The binary form.</param>
    /// <param name="field">Name of the field for the error text.</param>
    /// <exception cref="RpcException">INVALID_ARGUMENT: the field is empty or not a CID.</exception>
    public static Cid ToCid(this ByteString bytes, string field = "CID")
    {
        ArgumentNullException.ThrowIfNull(bytes);
        return Cid.TryFromBytes(bytes.Span, out var cid, out var error) ? cid : throw InvalidArgument.Error($"invalid {field}: {error}");
    }

    /// <summary>Reads a CID that may be missing. An empty field is an undefined CID.</summary>
    /// <param name="bytes">The binary form.</param>
    /// <param name="field">Name of the field for the error text.</param>
    /// <exception cref="RpcException">INVALID_ARGUMENT: the field is not a CID.</exception>
    public static Cid ToOptionalCid(this ByteString bytes, string field = "CID")
    {
        ArgumentNullException.ThrowIfNull(bytes);
        return bytes.IsEmpty ? default : bytes.ToCid(field);
    }

    /// <summary>Reads a peer ID.</summary>
    /// <exception cref="RpcException">INVALID_ARGUMENT: the field is empty or not a peer ID.</exception>
    public static PeerId ToPeerId(this ByteString bytes)
    {
        ArgumentNullException.ThrowIfNull(bytes);
        return PeerId.TryFromBytes(bytes.Span, out var peer, out var error) ? peer : throw InvalidArgument.Error($"invalid peer ID: {error}");
    }

    /// <summary>Reads a peer ID that may be missing. An empty field is an undefined peer ID.</summary>
    /// <exception cref="RpcException">INVALID_ARGUMENT: the field is not a peer ID.</exception>
    public static PeerId ToOptionalPeerId(this ByteString bytes)
    {
        ArgumentNullException.ThrowIfNull(bytes);
        return bytes.IsEmpty ? default : bytes.ToPeerId();
    }

    /// <summary>Reads a multiaddress.</summary>
    /// <exception cref="RpcException">INVALID_ARGUMENT: the field is empty or not a multiaddress.</exception>
    public static Multiaddr ToMultiaddr(this ByteString bytes)
    {
        ArgumentNullException.ThrowIfNull(bytes);
        return Multiaddr.TryFromBytes(bytes.Span, out var address, out var error) ? address : throw InvalidArgument.Error($"invalid multiaddress: {error}");
    }
}
