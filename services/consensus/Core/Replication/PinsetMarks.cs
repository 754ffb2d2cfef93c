using Cluster.Pinset;
using Google.Protobuf;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Replication;

/// <summary>Lets a peer find out later whether it still has the pinset to which it has committed an upload.</summary>
public static class PinsetMarks
{
    /// <summary>Returns a mark of the next change, which is the earliest that can hold the record of an upload that begins now.</summary>
    public static V1.PinsetMark CreateMark(this PinStore state)
    {
        var totals = state.Totals;
        return new() { Epoch = ByteString.CopyFrom(totals.Epoch.Span), Run = state.Runs.Current, Sequence = totals.Sequence + 1 };
    }

    /// <summary>Returns false if the pinset may have been lost, or replaced by another one or by an earlier copy, since a mark.</summary>
    public static bool Continues(this PinStore state, V1.PinsetMark mark) =>
        mark.Epoch.Span.SequenceEqual(state.Totals.Epoch.Span) && state.Runs.Contains(mark.Run, mark.Sequence);
}
