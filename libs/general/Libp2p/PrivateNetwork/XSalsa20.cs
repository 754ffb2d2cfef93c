using System.Security.Cryptography;
using Libp2p.Native;

namespace Libp2p.PrivateNetwork;

/// <summary>An XSalsa20 keystream for one direction of a private connection; continuous across writes.</summary>
internal sealed class XSalsa20
{
    public const int NonceSize = 24;
    private const int Block = 64;

    private readonly byte[] _subkey = new byte[32];
    private readonly byte[] _nonce = new byte[8];
    private readonly byte[] _keystream = new byte[Block];
    private ulong _nextBlock;

    // Bytes of `keystream` that are used up; 64 = none left.
    private int _used = Block;

    public XSalsa20(ReadOnlySpan<byte> key, ReadOnlySpan<byte> nonce24)
    {
        Sodium.HSalsa20(key, nonce24[..16], _subkey);
        nonce24[16..NonceSize].CopyTo(_nonce);
    }

    /// <summary>XORs the next bytes of the keystream; input and output may be the same memory.</summary>
    public void Xor(ReadOnlySpan<byte> input, Span<byte> output)
    {
        if (_used < Block)
        {
            int n = Math.Min(Block - _used, input.Length);
            for (int i = 0; i < n; i++) output[i] = (byte)(input[i] ^ _keystream[_used + i]);
            _used += n;
            input = input[n..];
            output = output[n..];
        }
        int whole = input.Length & ~(Block - 1);
        if (whole > 0)
        {
            Sodium.Salsa20Xor(_subkey, _nonce, _nextBlock, input[..whole], output);
            _nextBlock += (ulong)(whole / Block);
            input = input[whole..];
            output = output[whole..];
        }
        if (input.IsEmpty) return;
        CryptographicOperations.ZeroMemory(_keystream);
        Sodium.Salsa20Xor(_subkey, _nonce, _nextBlock++, _keystream, _keystream);
        for (int i = 0; i < input.Length; i++) output[i] = (byte)(input[i] ^ _keystream[i]);
        _used = input.Length;
    }
}
