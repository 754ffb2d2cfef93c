using GoRpc.Msgpack;

namespace Cluster.Consensus.PeerRpc.Codecs;

/// <summary>A reply to a stream of blocks.</summary>
public enum UploadReply
{
    /// <summary>The peer has pinned the blocks.</summary>
    Pinned,

    /// <summary>The peer is still at work, or holds the upload back on purpose. A sender gets this only if it asks.</summary>
    Notice,
}

/// <summary>Encodes an <see cref="UploadReply"/>. The confirmation is an empty map, and a notice has one field.</summary>
public static class UploadReplyCodec
{
    private static readonly string[] Fields = ["notice"];

    /// <summary>Writes a reply.</summary>
    public static void Write(MsgpackWriter output, UploadReply reply)
    {
        output.MapHeader(reply == UploadReply.Notice ? 1 : 0);
        if (reply != UploadReply.Notice)
            return;
        output.Text(Fields[0]);
        output.Unsigned(1);
    }

    /// <summary>Reads a reply.</summary>
    public static UploadReply Read(ref MsgpackReader reader)
    {
        var reply = UploadReply.Pinned;
        var fields = reader.Struct(Fields);
        while (fields.Next(ref reader, out var field))
        {
            reply = field == 0 ? UploadReply.Notice : reply;
            reader.Skip();
        }

        return reply;
    }
}
