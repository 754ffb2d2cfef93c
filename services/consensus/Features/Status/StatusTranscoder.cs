using Cluster.Consensus.RawMessages;
using Cluster.Model;
using Cluster.Pinset;
using Google.Protobuf;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Status;

/// <summary>Converts the listing of a single peer to global statuses with one entry each, without deserializing it.</summary>
/// <param name="identity">The peer's own fields, the same in all entries.</param>
internal sealed class StatusTranscoder(V1.PinInfo identity, PinStore state) : IDisposable
{
    private readonly RawMessage _entry = new(512);
    private readonly RawMessage _global = new(1024);
    private readonly byte[] _identity = identity.ToByteArray();

    /// <summary>Adds the items of a page (<c>repeated PinInfo items = 1</c>) to a batch (<c>repeated GlobalPinInfo items = 1</c>).</summary>
    /// <exception cref="FormatException">The page is no protobuf.</exception>
    internal void Transcode(ReadOnlySpan<byte> page, RawMessage batch)
    {
        var fields = new ProtobufReader(page);
        while (fields.Next())
        {
            if (fields.Field == V1.TrackerStatusAllResponse.ItemsFieldNumber && !state.IsOnlyPiece(fields.Content))
                TranscodeItem(fields.Content, batch);
        }
    }

    public void Dispose()
    {
        _entry.Dispose();
        _global.Dispose();
    }

    private void TranscodeItem(ReadOnlySpan<byte> item, RawMessage batch)
    {
        _global.Clear();
        _entry.Clear();
        _entry.Raw(_identity);
        PinInfoSplitter.Split(item, _global, _entry);
        _global.Field(V1.GlobalPinInfo.PeersFieldNumber, _entry.Span);
        batch.Field(V1.GlobalPinInfoBatch.ItemsFieldNumber, _global.Span);
    }
}
