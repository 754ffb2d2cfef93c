using System.Buffers;
using System.Text;
using Libp2p.Wire;

namespace Libp2p.AutoNat;

/// <summary>Result of dialling a peer back.</summary>
public enum AutoNatStatus
{
    /// <summary>The peer was reached.</summary>
    Ok = 0,

    /// <summary>The peer was not reached.</summary>
    DialError = 100,

    /// <summary>The server did not try.</summary>
    DialRefused = 101,

    /// <summary>The request is invalid.</summary>
    BadRequest = 200,

    /// <summary>Anything else.</summary>
    InternalError = 300,
}

/// <summary>A message of AutoNAT: a request to be dialled back, or its answer.</summary>
public sealed class AutoNatMessage
{
    private const int MaxAddresses = 64;

    /// <summary>Whether it is a request.</summary>
    public bool IsDial { get; init; }

    /// <summary>The peer id in a request; empty if there is none.</summary>
    public byte[] Peer { get; init; } = [];

    /// <summary>The addresses in a request.</summary>
    public IReadOnlyList<Multiaddr> Addresses { get; init; } = [];

    /// <summary>The result in an answer.</summary>
    public AutoNatStatus Status { get; init; }

    /// <summary>An explanation of the result.</summary>
    public string StatusText { get; init; } = "";

    /// <summary>The address at which the peer was reached.</summary>
    public Multiaddr? Reached { get; init; }

    /// <summary>The protobuf, without its length.</summary>
    public byte[] Encode()
    {
        var part = new ArrayBufferWriter<byte>();
        var inner = new ProtoWriter(part);
        if (IsDial)
        {
            inner.Bytes(1, Peer);
            foreach (var address in Addresses) inner.Bytes(2, address.Bytes);
            var dial = new ArrayBufferWriter<byte>();
            new ProtoWriter(dial).Bytes(1, part.WrittenSpan);
            part = dial;
        }
        else
        {
            inner.Varint(1, (ulong)Status);
            if (StatusText.Length > 0) inner.String(2, StatusText);
            if (Reached is not null) inner.Bytes(3, Reached.Bytes);
        }
        var output = new ArrayBufferWriter<byte>();
        var writer = new ProtoWriter(output);
        writer.Varint(1, IsDial ? 0ul : 1ul);
        writer.Bytes(IsDial ? 2 : 3, part.WrittenSpan);
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Reads the protobuf; false if it is none.</summary>
    public static bool TryParse(ReadOnlySpan<byte> bytes, [System.Diagnostics.CodeAnalysis.NotNullWhen(true)] out AutoNatMessage? message)
    {
        message = null;
        ulong type = 0;
        ReadOnlySpan<byte> dial = default, response = default;
        var reader = new ProtoReader(bytes);
        while (reader.Next(out int field))
        {
            if (field == 1 && reader.Wire == WireType.Varint) type = reader.Varint();
            else if (field == 2 && reader.Wire == WireType.Bytes) dial = reader.Bytes();
            else if (field == 3 && reader.Wire == WireType.Bytes) response = reader.Bytes();
            else reader.Skip();
        }
        if (reader.Malformed || type > 1) return false;
        message = type == 0 ? ParseDial(dial) : ParseResponse(response);
        return message is not null;
    }

    private static AutoNatMessage? ParseDial(ReadOnlySpan<byte> bytes)
    {
        var outer = new ProtoReader(bytes);
        ReadOnlySpan<byte> info = default;
        while (outer.Next(out int field))
        {
            if (field == 1 && outer.Wire == WireType.Bytes) info = outer.Bytes();
            else outer.Skip();
        }
        byte[] peer = [];
        var addresses = new List<Multiaddr>();
        var reader = new ProtoReader(info);
        while (reader.Next(out int field))
        {
            if (field == 1 && reader.Wire == WireType.Bytes) peer = reader.Bytes().ToArray();
            else if (field != 2 || reader.Wire != WireType.Bytes) reader.Skip();
            else if (Multiaddr.TryFromBytes(reader.Bytes(), out var address, out _) && addresses.Count < MaxAddresses) addresses.Add(address);
        }
        return outer.Malformed || reader.Malformed ? null : new AutoNatMessage { IsDial = true, Peer = peer, Addresses = addresses };
    }

    private static AutoNatMessage? ParseResponse(ReadOnlySpan<byte> bytes)
    {
        ulong status = 0;
        string text = "";
        Multiaddr? reached = null;
        var reader = new ProtoReader(bytes);
        while (reader.Next(out int field))
        {
            if (field == 1 && reader.Wire == WireType.Varint) status = reader.Varint();
            else if (field == 2 && reader.Wire == WireType.Bytes) text = Encoding.UTF8.GetString(reader.Bytes());
            else if (field == 3 && reader.Wire == WireType.Bytes) Multiaddr.TryFromBytes(reader.Bytes(), out reached, out _);
            else reader.Skip();
        }
        return reader.Malformed ? null : new AutoNatMessage { Status = (AutoNatStatus)Math.Min(status, int.MaxValue), StatusText = text, Reached = reached };
    }
}
