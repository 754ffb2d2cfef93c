using Ipld;

namespace Cluster.Model.PinningService;

/// <summary>The CIDs that were to follow a replaced version. They are kept as the stored text, so that requests compare by value.</summary>
public readonly record struct NextVersions
{
    private const int MaxCount = 64;

    private readonly string? _text;

    private NextVersions(string text) => _text = text.Length > 0 ? text : null;

    /// <summary>Returns the first distinct CIDs of a sequence.</summary>
    public static NextVersions From(IEnumerable<Cid> cids) => new(string.Join(' ', cids.Distinct().Take(MaxCount)));

    /// <summary>Reads the stored text, and leaves out whatever is no CID.</summary>
    public static NextVersions Parse(string? text) => text is null ? default : From(Split(text));

    public IEnumerable<Cid> List() => _text is null ? [] : Split(_text);

    public override string ToString() => _text ?? string.Empty;

    private static IEnumerable<Cid> Split(string text) =>
        text.Split(' ').Select(static word => Cid.TryParse(word, out var cid, out _) ? cid : default).Where(static cid => cid.IsDefined);
}
