using System.Security.Cryptography;
using NBitcoin.Secp256k1;
using SHA256 = System.Security.Cryptography.SHA256;

namespace Libp2p.Keys;

/// <summary>A point of the curve secp256k1. <paramref name="point"/> is null for the point at infinity, which verifies nothing.</summary>
internal sealed class Secp256k1PublicKey(byte[] raw, ECPubKey? point) : PublicKey(KeyType.Secp256k1, raw)
{
    public static PublicKey? Read(ReadOnlySpan<byte> data, out string error)
    {
        if (!(data.Length == 33 && data[0] is 2 or 3) && !(data.Length == 65 && data[0] is 4 or 6 or 7))
        {
            error = "a secp256k1 public key is a compressed or uncompressed point";
            return null;
        }
        if (!ECPubKey.TryCreate(data, Context.Instance, out _, out var point))
        {
            error = "the secp256k1 public key is no point of the curve";
            return null;
        }
        error = "";
        return new Secp256k1PublicKey(point.ToBytes(), point);
    }

    /// <summary>Returns the public key of a private one. Like Go, it gives zero a key of zeros.</summary>
    public static Secp256k1PublicKey From(Scalar secret)
    {
        if (secret.IsZero) return new Secp256k1PublicKey([2, .. new byte[32]], null);
        using var key = ECPrivKey.Create(secret.ToBytes());
        var point = key.CreatePubKey();
        return new Secp256k1PublicKey(point.ToBytes(), point);
    }

    /// <summary>Like Go, accepts an s in either half of the order, but only strict DER.</summary>
    public override bool Verify(ReadOnlySpan<byte> message, ReadOnlySpan<byte> signature)
    {
        if (point is null || !SecpECDSASignature.TryCreateFromDer(signature, out var read)) return false;
        read.TryNormalize(out var normalized);
        return point.SigVerify(normalized, SHA256.HashData(message));
    }
}

internal sealed class Secp256k1PrivateKey : PrivateKey
{
    private readonly byte[] _secret;

    private Secp256k1PrivateKey(byte[] secret, Scalar scalar)
        : base(secret, Secp256k1PublicKey.From(scalar)) => _secret = secret;

    public static PrivateKey? Read(ReadOnlySpan<byte> data, out string error)
    {
        error = data.Length == 32 ? "" : $"a secp256k1 private key has 32 bytes, not {data.Length}";
        if (error.Length > 0) return null;
        // Like Go, numbers above the order are reduced, and zero is read although it cannot sign.
        var scalar = new Scalar(data, out _);
        return new Secp256k1PrivateKey(scalar.ToBytes(), scalar);
    }

    /// <summary>Signs with deterministic ECDSA (RFC 6979), s in the lower half of the order.</summary>
    public override byte[] Sign(ReadOnlySpan<byte> message)
    {
        if (!ECPrivKey.TryCreate(_secret, out var key)) throw new CryptographicException("The secp256k1 key zero cannot sign.");
        using (key)
        {
            return key.SignECDSARFC6979(SHA256.HashData(message)).ToDER();
        }
    }
}
