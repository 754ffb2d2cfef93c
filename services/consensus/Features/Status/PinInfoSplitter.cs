using Cluster.Consensus.RawMessages;
using Cluster.Model;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Status;

/// <summary>
/// Splits a serialized <c>PinInfo</c>, the status that a peer reports, into the fields of a <c>GlobalPinInfo</c> that all peers share and
/// the entry of the peer. Nothing is deserialized: a listing has 300,000 statuses per second.
/// </summary>
internal static class PinInfoSplitter
{
    /// <summary>Appends the fields of a status to the messages they belong to.</summary>
    /// <param name="info">The serialized <c>PinInfo</c>. Its fields about the identity of the peer are skipped.</param>
    /// <param name="global">Receives CID, name, allocations, origins, creation time and metadata; null to skip them.</param>
    /// <param name="entry">Receives status, timestamp, error, attempts and priority; null to skip them.</param>
    /// <exception cref="FormatException">The status is malformed.</exception>
    internal static void Split(ReadOnlySpan<byte> info, RawMessage? global, RawMessage? entry)
    {
        var fields = new ProtobufReader(info);
        while (fields.Next())
        {
            switch (fields.Field)
            {
                case V1.PinInfo.CidFieldNumber:
                    global?.Field(V1.GlobalPinInfo.CidFieldNumber, fields.Content);
                    break;
                case V1.PinInfo.NameFieldNumber:
                    global?.Field(V1.GlobalPinInfo.NameFieldNumber, fields.Content);
                    break;
                case V1.PinInfo.AllocationsFieldNumber:
                    global?.Field(V1.GlobalPinInfo.AllocationsFieldNumber, fields.Content);
                    break;
                case V1.PinInfo.OriginsFieldNumber:
                    global?.Field(V1.GlobalPinInfo.OriginsFieldNumber, fields.Content);
                    break;
                case V1.PinInfo.CreatedFieldNumber:
                    global?.Field(V1.GlobalPinInfo.CreatedFieldNumber, fields.Content);
                    break;
                case V1.PinInfo.MetadataFieldNumber:
                    global?.Field(V1.GlobalPinInfo.MetadataFieldNumber, fields.Content);
                    break;
                case V1.PinInfo.InPinsetFieldNumber:
                    global?.Number(V1.GlobalPinInfo.InPinsetFieldNumber, fields.Number);
                    break;
                case V1.PinInfo.StatusFieldNumber:
                case V1.PinInfo.TimestampFieldNumber:
                case V1.PinInfo.ErrorFieldNumber:
                case V1.PinInfo.AttemptCountFieldNumber:
                case V1.PinInfo.PriorityPinFieldNumber:
                case V1.PinInfo.FetchRouteFieldNumber:
                    entry?.Raw(fields.RawField);
                    break;
            }
        }
    }
}
