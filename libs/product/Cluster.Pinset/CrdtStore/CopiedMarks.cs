using Cluster.Model;
using Cluster.Model.PinningService;

namespace Cluster.Pinset.CrdtStore;

/// <summary>
/// Tells the mark of requests from a copy of it. The <c>pin update</c> of v1.1.6 copies all metadata, so an update back to an earlier
/// version brings that version's mark into an administrator's pin, which would then be removed for lack of requests.
/// </summary>
/// <remarks>
/// v1.1.6 drops the fields that it does not know. A marked value that names an update and has none of ours is therefore its copy. A value
/// of ours that would look the same gets the field <c>own_mark</c> (112). Raft mode has no such peer, and takes every mark as it is.
/// </remarks>
public static class CopiedMarks
{
    private const int FirstOwnField = 100;

    private static ReadOnlySpan<byte> OwnMarkField => [0x80, 0x07, 1];

    /// <summary>Returns the value to write for a serialized pin whose mark, if it has one, is meant.</summary>
    public static byte[] Vouch(byte[] value) =>
        MayBeMarked(value) && PinProtobuf.TryParse(value, out var pin, out _) && IsCopy(pin!, value) ? [.. value, .. OwnMarkField] : value;

    /// <summary>Returns the pin of a value without a mark that was copied back.</summary>
    internal static Pin Remove(Pin pin, ReadOnlySpan<byte> value) => IsCopy(pin, value) ? RequestedContent.Unmark(pin) : pin;

    /// <summary>Returns false if a value has no mark, without parsing it.</summary>
    internal static bool MayBeMarked(ReadOnlySpan<byte> value) => MarkCodec.MayBeIn(value);

    private static bool IsCopy(Pin pin, ReadOnlySpan<byte> value)
    {
        if (!pin.Options.PinUpdate.IsDefined || !RequestedContent.IsMarked(pin))
            return false;
        for (var reader = new ProtobufReader(value); reader.Next();)
        {
            if (reader.Field >= FirstOwnField)
                return false;
        }

        return true;
    }
}
