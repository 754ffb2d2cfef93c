using GoRpc.Msgpack;

namespace Cluster.Consensus.PeerRpc.Codecs;

/// <summary>The argument or reply of a call that has none.</summary>
internal static class EmptyCodec
{
    /// <summary>Reads an empty value.</summary>
    internal static bool Read(ref MsgpackReader reader)
    {
        var fields = reader.Struct([]);
        while (fields.Next(ref reader, out _))
            reader.Skip();
        return true;
    }

    /// <summary>Writes an empty value.</summary>
    internal static void Write(MsgpackWriter output) => output.MapHeader(0);
}
