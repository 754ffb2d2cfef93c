using System.Text;
using Ipld;

namespace Cluster.Gateway.PublicApi.Content;

/// <summary>A pin that the caller may read, and a path below it.</summary>
/// <param name="Root">The CID in the version in which it is pinned.</param>
/// <param name="Path">The names below the root, joined by slashes. None of them is "..".</param>
/// <param name="Name">The last name of the path, or the name of the pin as the caller sees it.</param>
internal sealed record ContentTarget(Cid Root, string Path, string Name)
{
    private const int MaxFileNameLength = 200;

    /// <summary>Whether the pin is the root of sharded content, which no single peer holds.</summary>
    public bool IsSharded { get; init; }

    /// <summary>What the caller should know about the name by which it has asked.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>A name under which a browser can save the content. The name of a pin is free text, and may be empty.</summary>
    public string FileName
    {
        get
        {
            var runes = Name.EnumerateRunes().Select(rune => Rune.IsControl(rune) || rune.Value is '/' or '\\' ? new Rune('_') : rune);
            var name = string.Concat(runes.TakeLast(MaxFileNameLength));
            return name.Trim('.', ' ').Length > 0 ? name : Root.ToString();
        }
    }
}
