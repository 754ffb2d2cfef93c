using System.Buffers.Text;
using Cluster.Contracts.V1;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;
using Google.Protobuf;
using Ipld;

namespace Cluster.Consensus.Deltas;

/// <summary>The metadata entries in which the pieces of a resumable upload store its state. An unreadable one counts as absent.</summary>
internal static class ResumableNotes
{
    private const string SpanKey = "upload-span";
    private const string RootKey = "upload-root";

    public static KeyValuePair<string, string> Write(ResumableTerms terms) => Write(UnfinishedUpload.TermsKey, terms);

    public static KeyValuePair<string, string> Write(ResumableResult result) => Write(UnfinishedUpload.ResultKey, result);

    public static KeyValuePair<string, string> Write(FileSpan span) => Write(SpanKey, span);

    public static KeyValuePair<string, string> WriteRoot(Cid root) => new(RootKey, root.ToString());

    public static ResumableTerms? ReadTerms(PinningRequest opening) => Read(opening, UnfinishedUpload.TermsKey, ResumableTerms.Parser);

    public static ResumableResult? ReadResult(PinningRequest opening) =>
        Read(opening, UnfinishedUpload.ResultKey, ResumableResult.Parser) is { Finished: not null } result ? result : null;

    public static FileSpan? ReadSpan(PinningRequest piece) => Read(piece, SpanKey, FileSpan.Parser);

    /// <summary>Returns an undefined CID until the root has its copies.</summary>
    public static Cid ReadRoot(PinningRequest opening) =>
        opening.Meta.TryGetValue(RootKey, out var text) && Cid.TryParse(text, out var root, out _) ? root : default;

    private static KeyValuePair<string, string> Write(string key, IMessage message) =>
        new(key, Base64Url.EncodeToString(message.ToByteArray()));

    private static T? Read<T>(PinningRequest piece, string key, MessageParser<T> parser)
        where T : class, IMessage<T>
    {
        try
        {
            return piece.Meta.TryGetValue(key, out var text) ? parser.ParseFrom(Base64Url.DecodeFromChars(text)) : null;
        }
        catch (Exception error) when (error is FormatException or InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
