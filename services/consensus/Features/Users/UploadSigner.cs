using System.Security.Cryptography;
using System.Text;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Pinset.SystemRecords;
using Google.Protobuf;
using Libp2p;

namespace Cluster.Consensus.Users;

/// <summary>
/// Signs and verifies upload URLs, without I/O. Followers know the cluster secret and the hashes of all keys, so neither can serve as a
/// signing key: a URL is signed with the identity of a peer, and is valid wherever that peer is trusted. The secret and the hash are part
/// of the signed text, which keeps strangers out of a cluster that trusts every peer. Thread-safe.
/// </summary>
public sealed class UploadSigner(PrivateKey identity, ReadOnlyMemory<byte> clusterSecret, Func<PeerId, bool> isTrusted)
{
    public SignedUpload Sign(UploadTerms terms, ApiKey key)
    {
        var bytes = terms.ToByteString();
        return new SignedUpload
        {
            Terms = bytes,
            KeyId = key.Id,
            Signer = ByteString.CopyFrom(identity.PublicKey.ToProtobuf()),
            Signature = ByteString.CopyFrom(identity.Sign(GetSignedText(bytes, key))),
        };
    }

    /// <summary>Returns null unless a trusted peer has signed the upload for one of these keys and it has not expired.</summary>
    public VerifiedUpload? Verify(SignedUpload upload, IEnumerable<ApiKey> keys, DateTimeOffset now)
    {
        if (keys.FirstOrDefault(each => each.Id == upload.KeyId) is not { } key
            || !PublicKey.TryFromProtobuf(upload.Signer.Span, out var signer, out _)
            || !isTrusted(signer.PeerId)
            || !signer.Verify(GetSignedText(upload.Terms, key), upload.Signature.Span))
        {
            return null;
        }

        var terms = UploadTerms.Parser.ParseFrom(upload.Terms);
        return now < terms.Expires?.ToDateTimeOffset() ? new VerifiedUpload { Terms = terms, KeyHash = key.Hash } : null;
    }

    // The prefix keeps these signatures apart from those that libp2p makes with the same identity.
    private byte[] GetSignedText(ByteString terms, ApiKey key) =>
        [.. "cluster-micro upload:"u8, .. SHA256.HashData(clusterSecret.Span), .. Encoding.ASCII.GetBytes(key.Hash), .. terms.Span];
}
