using System.Security.Cryptography;
using System.Text;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Pinset.SystemRecords;
using Google.Protobuf;
using Libp2p;

namespace Cluster.Consensus.Links;

/// <summary>
/// Signs and verifies upload URLs and links, without I/O. Followers know the cluster secret and the hashes of all keys, so neither can
/// serve as a signing key: a URL is signed with the identity of a peer, and is valid wherever that peer is trusted. The secret and the hash
/// are part of the signed text, which keeps strangers out of a cluster that trusts every peer. Thread-safe.
/// </summary>
public sealed class UrlSigner(PrivateKey identity, ReadOnlyMemory<byte> clusterSecret, Func<PeerId, bool> isTrusted)
{
    // These prefixes keep the kinds apart from each other, and from the signatures that libp2p makes with the same identity.
    private static ReadOnlySpan<byte> UploadPurpose => "cluster-micro upload:"u8;

    // An older peer would skip the fields that confine such a URL, so it must not accept the signature.
    private static ReadOnlySpan<byte> ResumablePurpose => "cluster-micro resumable upload:"u8;

    private static ReadOnlySpan<byte> LinkPurpose => "cluster-micro link:"u8;

    public SignedUpload Sign(UploadTerms terms, ApiKey key) =>
        Sign(terms is { Upload: "", File.IsEmpty: true } ? UploadPurpose : ResumablePurpose, terms.ToByteString(), key);

    public SignedUpload Sign(LinkTerms terms, ApiKey key) => Sign(LinkPurpose, LinkCipher.Encrypt(terms, key), key);

    /// <summary>Returns null unless a trusted peer has signed the upload for one of these keys and it has not expired.</summary>
    public VerifiedUpload? Verify(SignedUpload upload, IEnumerable<ApiKey> keys, DateTimeOffset now)
    {
        if (keys.FirstOrDefault(each => each.Id == upload.KeyId) is not { } key
            || !(IsSigned(UploadPurpose, upload, key) || IsSigned(ResumablePurpose, upload, key)))
        {
            return null;
        }

        var terms = UploadTerms.Parser.ParseFrom(upload.Terms);
        return now < terms.Expires?.ToDateTimeOffset() ? new VerifiedUpload { Terms = terms, KeyHash = key.Hash } : null;
    }

    /// <summary>Returns null unless a trusted peer has signed the link for this key and it has not expired.</summary>
    public LinkTerms? VerifyLink(SignedUpload link, ApiKey key, DateTimeOffset now) =>
        IsSigned(LinkPurpose, link, key) && LinkCipher.Decrypt(link.Terms.Span, key) is { } terms
        && now.ToUnixTimeSeconds() < terms.Expires
            ? terms
            : null;

    private SignedUpload Sign(ReadOnlySpan<byte> purpose, ByteString terms, ApiKey key) => new()
    {
        Terms = terms,
        KeyId = key.Id,
        Signer = ByteString.CopyFrom(identity.PublicKey.ToProtobuf()),
        Signature = ByteString.CopyFrom(identity.Sign(GetSignedText(purpose, terms, key))),
    };

    private bool IsSigned(ReadOnlySpan<byte> purpose, SignedUpload signed, ApiKey key) =>
        PublicKey.TryFromProtobuf(signed.Signer.Span, out var signer, out _) && isTrusted(signer.PeerId)
        && signer.Verify(GetSignedText(purpose, signed.Terms, key), signed.Signature.Span);

    private byte[] GetSignedText(ReadOnlySpan<byte> purpose, ByteString terms, ApiKey key) =>
        [.. purpose, .. SHA256.HashData(clusterSecret.Span), .. Encoding.ASCII.GetBytes(key.Hash), .. terms.Span];
}
