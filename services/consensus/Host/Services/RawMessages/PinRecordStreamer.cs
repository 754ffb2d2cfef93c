using Cluster.Consensus.RawMessages;
using Cluster.Pinset;
using Grpc.Core;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Services;

/// <summary>
/// Streams the records of a snapshot as <c>StateListResponse</c> or <c>PinBatch</c>, which have the same field for pins.
/// </summary>
internal static class PinRecordStreamer
{
    /// <summary>Bytes of a message: hundreds of pins, so that a hop costs per batch.</summary>
    internal const int MessageBytes = 64 << 10;

    /// <summary>Size of the first message, which is small so that a list starts quickly.</summary>
    private const int FirstMessageBytes = 4 << 10;

    internal static async Task WriteAsync(
        StateSnapshot snapshot,
        PinFilter filter,
        bool showsExpiry,
        Action<RawMessage, StateSnapshot> finish,
        IServerStreamWriter<RawMessage> responses,
        CancellationToken cancellationToken)
    {
        using var cursor = snapshot.List(filter);
        using var message = new RawMessage(MessageBytes + 4096);
        var size = FirstMessageBytes;

        // While no request has an expiry, every pin that requests keep lasts for good, and none of them need be read.
        var expiries = showsExpiry && snapshot.Owned.ListExpiring().Any() ? snapshot : null;
        while (Fill(cursor, expiries, message, size))
        {
            finish(message, snapshot);
            await responses.WriteAsync(message, cancellationToken);
            message.Clear();
            size = MessageBytes;
        }
    }

    private static bool Fill(PinCursor cursor, StateSnapshot? expiries, RawMessage message, int size)
    {
        while (message.Length < size && cursor.MoveNext())
        {
            var record = expiries is null ? cursor.Record : expiries.Requests.ShowExpiry(cursor.Record);
            message.Field(V1.StateListResponse.PinsFieldNumber, record);
        }

        return message.Length > 0;
    }
}
