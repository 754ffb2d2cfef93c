using Cluster.Consensus.Links;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Pinset.SystemRecords;
using Google.Protobuf;
using Libp2p;

namespace Cluster.Consensus.Tests.Links;

public sealed class UrlSignerTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch.AddDays(1);
    private static readonly byte[] Secret = [1, 2, 3];
    private static readonly ApiKey Key = new(KeySecret.Hash("cmk_1"), "alice", Now, Now);
    private static readonly UploadTerms Terms = new() { Expires = Now.AddMinutes(10).ToMessage(), MaxBytes = 100 };

    private readonly PrivateKey _issuer = PrivateKey.GenerateEd25519();

    [Fact]
    public void Another_peer_accepts_a_url_until_it_expires_or_its_key_is_gone()
    {
        var (signed, other) = (CreatePeer(_issuer).Sign(Terms, Key), CreatePeer(PrivateKey.GenerateEd25519()));

        Assert.Equal(new() { Terms = Terms, KeyHash = Key.Hash }, other.Verify(signed, [Key], Now));
        Assert.Null(other.Verify(signed, [Key], Now.AddMinutes(10)));
        Assert.Null(other.Verify(signed, [Key with { Hash = KeySecret.Hash("cmk_2") }], Now));
    }

    [Fact]
    public void A_url_that_an_older_peer_would_not_confine_has_a_signature_that_it_rejects()
    {
        foreach (var terms in (UploadTerms[])[new(Terms) { Upload = "id" }, new(Terms) { File = ByteString.CopyFrom(1) }])
        {
            var signed = CreatePeer(_issuer).Sign(terms, Key);
            byte[] older =
            [
                .. "cluster-micro upload:"u8, .. System.Security.Cryptography.SHA256.HashData(Secret),
                .. System.Text.Encoding.ASCII.GetBytes(Key.Hash), .. signed.Terms,
            ];

            Assert.Equal(terms, CreatePeer(_issuer).Verify(signed, [Key], Now)!.Terms);
            Assert.False(_issuer.PublicKey.Verify(older, signed.Signature.Span));
        }
    }

    [Fact]
    public void Neither_a_follower_nor_a_stranger_can_sign()
    {
        var follower = CreatePeer(PrivateKey.GenerateEd25519());
        var trustingAll = new UrlSigner(_issuer, Secret, _ => true);
        var withoutSecret = new UrlSigner(PrivateKey.GenerateEd25519(), default, _ => true);

        Assert.Null(CreatePeer(_issuer).Verify(follower.Sign(Terms, Key), [Key], Now));
        Assert.Null(trustingAll.Verify(withoutSecret.Sign(Terms, Key), [Key], Now));
        Assert.Null(trustingAll.Verify(follower.Sign(Terms, Key with { Hash = Key.Id.PadRight(64, '0') }), [Key], Now));
    }

    [Fact]
    public void No_changed_byte_of_a_url_gives_other_terms()
    {
        var (peer, random) = (new UrlSigner(_issuer, Secret, _ => true), new Random(1));
        var signed = peer.Sign(Terms, Key);
        for (var i = 0; i < 60; i++)
        {
            Assert.Null(peer.Verify(new(signed) { Terms = Change(signed.Terms) }, [Key], Now));
            Assert.Null(peer.Verify(new(signed) { Signer = Change(signed.Signer) }, [Key], Now));
            Assert.Null(peer.Verify(new(signed) { Signature = Change(signed.Signature) }, [Key], Now));
        }

        ByteString Change(ByteString field)
        {
            var bytes = field.ToByteArray();
            bytes[random.Next(bytes.Length)] ^= (byte)random.Next(1, 256);
            return ByteString.CopyFrom(bytes);
        }
    }

    private UrlSigner CreatePeer(PrivateKey identity) => new(identity, Secret, peer => peer == _issuer.PeerId);
}
