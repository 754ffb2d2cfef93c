using System.Globalization;
using System.Text;
using Ipld;

namespace Cluster.Model.PinningService;

/// <summary>
/// The only code that reads or writes the metadata key of a <see cref="PinMark"/>. Each spelling was chosen so that the release before it
/// takes it for a mark with a harmless effect, and none may change.
/// </summary>
public static class MarkCodec
{
    private const string Key = RequestedContent.Key;

    private static readonly byte[] KeyBytes = Encoding.ASCII.GetBytes(Key);

    /// <summary>Returns the mark in some metadata; null if there is none, or if its text has no meaning.</summary>
    public static PinMark? Read(IReadOnlyDictionary<string, string>? metadata) =>
        metadata is not null && metadata.TryGetValue(Key, out var text) ? Parse(text) : null;

    /// <summary>Returns metadata with a mark, in place of any that it has.</summary>
    public static Metadata Write(IEnumerable<KeyValuePair<string, string>>? metadata, PinMark mark) =>
        Metadata.From([.. metadata ?? [], KeyValuePair.Create(Key, Format(mark))]);

    /// <summary>Returns the entries that clients see, which are all but the mark.</summary>
    public static IEnumerable<KeyValuePair<string, string>> Omit(IEnumerable<KeyValuePair<string, string>>? metadata) =>
        (metadata ?? []).Where(static entry => !IsKey(entry.Key));

    /// <summary>Takes the mark out of the metadata of a message.</summary>
    public static void Remove(IDictionary<string, string> metadata) => metadata.Remove(Key);

    /// <summary>Returns whether a key of metadata is that of the mark.</summary>
    public static bool IsKey(string key) => key == Key;

    /// <summary>Returns whether metadata has the key of the mark, with any text.</summary>
    public static bool IsIn(IReadOnlyDictionary<string, string>? metadata) => metadata?.ContainsKey(Key) == true;

    /// <summary>Returns false for nearly every encoded pin without a mark, which saves decoding it.</summary>
    public static bool MayBeIn(ReadOnlySpan<byte> record) => record.IndexOf(KeyBytes) >= 0;

    private static string Format(PinMark mark) => mark switch
    {
        PinMark.Requested(var content) => $"{content}",
        PinMark.Postponed(var content, var seconds) => string.Create(CultureInfo.InvariantCulture, $"{content} {seconds}"),
        PinMark.Metered(var content) => $"{content} 0",
        PinMark.Relabeled(var content, var alternates) => alternates ? $"{content} 000" : $"{content} 00",
        PinMark.UnprovenBase(var parent) => $"{new Lineage(1, [parent])} 0",
    };

    private static PinMark? Parse(string text)
    {
        var space = text.LastIndexOf(' ');
        var subject = space < 0 ? text : text[..space];
        var content = Cid.TryParse(subject, out var cid, out _) ? cid : default;
        if (space < 0)
            return content.IsDefined ? new PinMark.Requested(content) : null;
        return text.AsSpan(space + 1) switch
        {
            "0" when !content.IsDefined && Lineage.Parse(subject) is { } lineage => new PinMark.UnprovenBase(lineage.Ancestors[0]),
            "0" => new PinMark.Metered(content),
            "00" => new PinMark.Relabeled(content, Alternates: false),
            "000" => new PinMark.Relabeled(content, Alternates: true),
            var digits when content.IsDefined && long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds) =>
                seconds == 0 ? new PinMark.Requested(content) : new PinMark.Postponed(content, seconds),
            _ => null,
        };
    }
}
