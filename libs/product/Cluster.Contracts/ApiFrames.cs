namespace Cluster.Contracts;

/// <summary>
/// The form in which 2.1.0 posts to <c>/api/v1/BackupService/METHOD</c>. It differs from <see cref="ConnectEnvelope"/> in two flags, and
/// its errors are those of the JSON API. It is kept only for the clients and peers of that release.
/// </summary>
public static class ApiFrames
{
    /// <summary>The content type of both bodies.</summary>
    public const string ContentType = "application/x-protobuf-frames";

    /// <summary>The bytes before the payload of a frame.</summary>
    public const int HeaderSize = ConnectEnvelope.HeaderSize;

    /// <summary>The size limit of a payload.</summary>
    public const int MaxPayloadSize = ConnectEnvelope.MaxPayloadSize;

    /// <summary>The flag of a frame with a message.</summary>
    public const byte Message = ConnectEnvelope.Message;

    /// <summary>The flag of an empty frame that keeps the connection open.</summary>
    public const byte KeepAlive = 64;

    /// <summary>The flag of the last frame of a response. Its payload is empty, or an error as JSON.</summary>
    public const byte End = 128;

    /// <summary>Writes the header of a frame.</summary>
    public static void WriteHeader(Span<byte> header, byte flag, int payloadSize) => ConnectEnvelope.WriteHeader(header, flag, payloadSize);

    /// <summary>Reads the header of a frame. Returns false if the flag is unknown or the payload is too large.</summary>
    public static bool TryReadHeader(ReadOnlySpan<byte> header, out byte flag, out int payloadSize) =>
        ConnectEnvelope.TryReadHeader(header, out flag, out payloadSize) && flag is Message or KeepAlive or End;
}
