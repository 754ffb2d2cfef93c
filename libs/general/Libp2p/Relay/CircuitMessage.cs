using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using Libp2p.Wire;

namespace Libp2p.Relay;

/// <summary>Results of requests to a relay.</summary>
public enum CircuitStatus
{
    /// <summary>None is given.</summary>
    Unused = 0,

    /// <summary>Done.</summary>
    Ok = 100,

    /// <summary>The relay takes no further reservations.</summary>
    ReservationRefused = 200,

    /// <summary>The relay has too many circuits.</summary>
    ResourceLimitExceeded = 201,

    /// <summary>The relay does not serve this peer.</summary>
    PermissionDenied = 202,

    /// <summary>The relay cannot reach the destination.</summary>
    ConnectionFailed = 203,

    /// <summary>The destination has no reservation.</summary>
    NoReservation = 204,

    /// <summary>The message cannot be read.</summary>
    MalformedMessage = 400,

    /// <summary>The message does not fit here.</summary>
    UnexpectedMessage = 401,
}

/// <summary>What a relayed connection may carry. Zero stands for no limit.</summary>
/// <param name="Duration">Time after which the relay ends it.</param>
/// <param name="Data">Bytes in each direction.</param>
public readonly record struct CircuitLimit(TimeSpan Duration, ulong Data);

/// <summary>A place at a relay.</summary>
/// <param name="Expires">End of the reservation.</param>
/// <param name="Addresses">Addresses of the relay, each with its peer id.</param>
/// <param name="Voucher">Signed proof; may be empty.</param>
public sealed record CircuitReservation(DateTimeOffset Expires, IReadOnlyList<Multiaddr> Addresses, byte[] Voucher);

/// <summary>
/// A message of circuit relay, version 2. The protocols towards a relay (hop) and from it (stop) have the same content under different field numbers.
/// </summary>
public sealed record CircuitMessage
{
    private const int MaxAddresses = 64;

    /// <summary>Kinds of messages.</summary>
    public enum Kind
    {
        /// <summary>Asks for a reservation; only to a relay.</summary>
        Reserve,

        /// <summary>Asks for a connection.</summary>
        Connect,

        /// <summary>Answers.</summary>
        Status,
    }

    /// <summary>What it is.</summary>
    public required Kind Type { get; init; }

    /// <summary>The other peer of a connection.</summary>
    public PeerId? Peer { get; init; }

    /// <summary>The reservation that was made.</summary>
    public CircuitReservation? Reservation { get; init; }

    /// <summary>Limits of the relayed connection; null for none.</summary>
    public CircuitLimit? Limit { get; init; }

    /// <summary>The result.</summary>
    public CircuitStatus Status { get; init; }

    /// <summary>The protobuf for a protocol, without its length.</summary>
    public byte[] Encode(bool stop)
    {
        var output = new ArrayBufferWriter<byte>();
        var writer = new ProtoWriter(output);
        writer.Varint(1, (ulong)Type - (stop ? 1ul : 0));
        if (Peer is { } peer) writer.Bytes(2, Part(inner => inner.Bytes(1, peer.Bytes)));
        if (Reservation is { } reservation)
        {
            writer.Bytes(3, Part(inner =>
            {
                inner.Varint(1, (ulong)reservation.Expires.ToUnixTimeSeconds());
                foreach (var address in reservation.Addresses) inner.Bytes(2, address.Bytes);
                if (reservation.Voucher.Length > 0) inner.Bytes(3, reservation.Voucher);
            }));
        }
        if (Limit is { } limit)
        {
            writer.Bytes(stop ? 3 : 4, Part(inner =>
            {
                inner.Varint(1, (ulong)limit.Duration.TotalSeconds);
                inner.Varint(2, limit.Data);
            }));
        }
        if (Status != CircuitStatus.Unused) writer.Varint(stop ? 4 : 5, (ulong)Status);
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Reads the protobuf of a protocol; false if it is none.</summary>
    public static bool TryParse(ReadOnlySpan<byte> bytes, bool stop, [NotNullWhen(true)] out CircuitMessage? message)
    {
        message = null;
        ulong type = 0, status = 0;
        PeerId? peer = null;
        CircuitReservation? reservation = null;
        CircuitLimit? limit = null;
        var reader = new ProtoReader(bytes);
        while (reader.Next(out int field))
        {
            bool isBytes = reader.Wire == WireType.Bytes, isNumber = reader.Wire == WireType.Varint;
            if (field == 1 && isNumber) type = reader.Varint();
            else if (field == (stop ? 4 : 5) && isNumber) status = reader.Varint();
            else if (field == 2 && isBytes)
            {
                if (!TryParsePeer(reader.Bytes(), out peer)) return false;
            }
            else if (field == 3 && isBytes && !stop)
            {
                if ((reservation = ParseReservation(reader.Bytes())) is null) return false;
            }
            else if (field == (stop ? 3 : 4) && isBytes)
            {
                if ((limit = ParseLimit(reader.Bytes())) is null) return false;
            }
            else
            {
                reader.Skip();
            }
        }
        ulong kind = type + (stop ? 1ul : 0);
        if (reader.Malformed || kind > (ulong)Kind.Status) return false;
        message = new CircuitMessage { Type = (Kind)kind, Peer = peer, Reservation = reservation, Limit = limit, Status = (CircuitStatus)Math.Min(status, int.MaxValue) };
        return true;
    }

    private delegate void PartWriter(ProtoWriter writer);

    private static ReadOnlySpan<byte> Part(PartWriter write)
    {
        var output = new ArrayBufferWriter<byte>();
        write(new ProtoWriter(output));
        return output.WrittenSpan;
    }

    private static bool TryParsePeer(ReadOnlySpan<byte> bytes, out PeerId? peer)
    {
        peer = null;
        var reader = new ProtoReader(bytes);
        while (reader.Next(out int field))
        {
            if (field != 1 || reader.Wire != WireType.Bytes) reader.Skip();
            else if (PeerId.TryFromBytes(reader.Bytes(), out var id, out _)) peer = id;
            else return false;
        }
        return !reader.Malformed;
    }

    private static CircuitReservation? ParseReservation(ReadOnlySpan<byte> bytes)
    {
        ulong expires = 0;
        var addresses = new List<Multiaddr>();
        byte[] voucher = [];
        var reader = new ProtoReader(bytes);
        while (reader.Next(out int field))
        {
            if (field == 1 && reader.Wire == WireType.Varint) expires = reader.Varint();
            else if (field == 3 && reader.Wire == WireType.Bytes) voucher = reader.Bytes().ToArray();
            else if (field != 2 || reader.Wire != WireType.Bytes) reader.Skip();
            else if (Multiaddr.TryFromBytes(reader.Bytes(), out var address, out _) && addresses.Count < MaxAddresses) addresses.Add(address);
        }
        // Far beyond any real time, but within the range of the type.
        return reader.Malformed ? null : new CircuitReservation(DateTimeOffset.FromUnixTimeSeconds((long)Math.Min(expires, 250_000_000_000)), addresses, voucher);
    }

    private static CircuitLimit? ParseLimit(ReadOnlySpan<byte> bytes)
    {
        ulong seconds = 0, data = 0;
        var reader = new ProtoReader(bytes);
        while (reader.Next(out int field))
        {
            if (field == 1 && reader.Wire == WireType.Varint) seconds = reader.Varint();
            else if (field == 2 && reader.Wire == WireType.Varint) data = reader.Varint();
            else reader.Skip();
        }
        return reader.Malformed ? null : new CircuitLimit(TimeSpan.FromSeconds(Math.Min(seconds, uint.MaxValue)), data);
    }
}
