using System.Buffers;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Google.Protobuf;

namespace Cluster.Gateway.PublicApi.Content;

/// <summary>Receives the data of a message of an add as <see cref="PooledBytes"/>.</summary>
internal static class PooledAddData
{
    private const byte DataTag = (AddRequest.DataFieldNumber << 3) | (int)WireFormat.WireType.LengthDelimited;

    /// <summary>Returns a message that consists of data with a length of three bytes, 16 KiB to 2 MiB; null for any other.</summary>
    public static AddRequest? Parse(ReadOnlySequence<byte> message)
    {
        Span<byte> prefix = stackalloc byte[4];
        if (!new SequenceReader<byte>(message).TryCopyTo(prefix) || prefix is not [DataTag, >= 0x80, >= 0x80, > 0 and < 0x80]
            || ((prefix[1] & 0x7F) | ((prefix[2] & 0x7F) << 7) | (prefix[3] << 14)) != message.Length - prefix.Length)
        {
            return null;
        }

        return new() { Data = PooledBytes.Copy(message.Slice(prefix.Length)) };
    }

    /// <summary>Returns the array of a message that is no longer used, if it has a rented one.</summary>
    public static void Release(AddRequest request) => PooledBytes.Release(request.Data);
}
