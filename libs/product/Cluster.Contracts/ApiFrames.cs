using System.Buffers.Binary;

namespace Cluster.Contracts;

/// <summary>The binary form in which the methods of <c>BackupService</c> travel over HTTP/1.1. <c>backups.proto</c> describes it.</summary>
public static class ApiFrames
{
    /// <summary>The content type of both bodies.</summary>
    public const string ContentType = "application/x-protobuf-frames";

    /// <summary>The bytes before the payload of a frame.</summary>
    public const int HeaderSize = 5;

    /// <summary>The size limit of a payload.</summary>
    public const int MaxPayloadSize = 4 * 1024 * 1024;

    /// <summary>The flag of a frame with a message.</summary>
    public const byte Message = 0;

    /// <summary>The flag of an empty frame that keeps the connection open.</summary>
    public const byte KeepAlive = 64;

    /// <summary>The flag of the last frame of a response. Its payload is empty, or an error as JSON.</summary>
    public const byte End = 128;

    /// <summary>Writes the header of a frame.</summary>
    public static void WriteHeader(Span<byte> header, byte flag, int payloadSize)
    {
        header[0] = flag;
        BinaryPrimitives.WriteInt32BigEndian(header[1..], payloadSize);
    }

    /// <summary>Reads the header of a frame. Returns false if the flag is unknown or the payload is too large.</summary>
    public static bool TryReadHeader(ReadOnlySpan<byte> header, out byte flag, out int payloadSize)
    {
        (flag, payloadSize) = (header[0], BinaryPrimitives.ReadInt32BigEndian(header[1..]));
        return flag is Message or KeepAlive or End && payloadSize is >= 0 and <= MaxPayloadSize;
    }
}
