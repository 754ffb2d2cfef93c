using System.Buffers.Binary;
using Google.Protobuf.Reflection;

namespace Cluster.Contracts;

/// <summary>The streams of the Connect protocol, in which the methods that carry blocks travel over HTTP/1.1.</summary>
public static class ConnectEnvelope
{
    /// <summary>The content type of both bodies.</summary>
    public const string ContentType = "application/connect+proto";

    /// <summary>The bytes before the payload of an envelope.</summary>
    public const int HeaderSize = 5;

    /// <summary>The size limit of a payload.</summary>
    public const int MaxPayloadSize = 4 * 1024 * 1024;

    /// <summary>The flag of an envelope with an uncompressed message.</summary>
    public const byte Message = 0;

    /// <summary>The flag of the last envelope of a response. Its payload is a JSON object, with <c>error</c> after a failure.</summary>
    public const byte End = 2;

    /// <summary>The key in the metadata of a failure for the HTTP status that the same call would get as JSON.</summary>
    public const string HttpStatusKey = "x-http-status";

    /// <summary>Returns the path of a method.</summary>
    public static string GetPath(MethodDescriptor method) => $"{ApiJson.PathPrefix}{method.Service.FullName}/{method.Name}";

    /// <summary>Writes the header of an envelope.</summary>
    public static void WriteHeader(Span<byte> header, byte flag, int payloadSize)
    {
        header[0] = flag;
        BinaryPrimitives.WriteInt32BigEndian(header[1..], payloadSize);
    }

    /// <summary>Reads the header of an envelope. Returns false if the payload is too large.</summary>
    public static bool TryReadHeader(ReadOnlySpan<byte> header, out byte flag, out int payloadSize)
    {
        (flag, payloadSize) = (header[0], BinaryPrimitives.ReadInt32BigEndian(header[1..]));
        return payloadSize is >= 0 and <= MaxPayloadSize;
    }
}
