using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Cluster.Model;
using Ipld;

namespace Cluster.Gateway.Adder;

/// <summary>The query parameters with which a delta replaces a directory of a folder.</summary>
/// <param name="Folder">The name of the folder.</param>
public sealed record PushParameters(string Folder)
{
    private const int MaxSourceLength = 64;

    /// <summary>The user whose folder an administrator means; empty for the caller's own.</summary>
    public string Owner { get; init; } = "";

    /// <summary>The directory below the root; empty for the root.</summary>
    public string Path { get; init; } = "";

    /// <summary>The entry that the path must have; undefined if it must be free.</summary>
    public Cid Expected { get; init; }

    /// <summary>Whether the root is the first version of a new folder.</summary>
    public bool Creates { get; init; }

    public string Message { get; init; } = "";

    /// <summary>The text by which the client recognizes its versions.</summary>
    public string Source { get; init; } = "";

    /// <summary>The races that the push has lost against other changes. Each makes its turn longer.</summary>
    public int Conflicts { get; init; }

    /// <summary>Whether the version gets other options than it would inherit.</summary>
    public bool HasOwnOptions { get; init; }

    public static bool TryParse(GoQuery query, [NotNullWhen(true)] out PushParameters? push, out string error)
    {
        ArgumentNullException.ThrowIfNull(query);
        push = null;
        Cid expected = default;
        var conflicts = 0;
        var source = query.Get("source");
        error = query.Get("folder") is var folder && (folder.Length == 0 || Cid.TryParse(folder.Split('/')[0], out _, out _))
            ? "a push needs the parameter folder, with a name that is not a CID"
            : query.Get("expected") is { Length: > 0 } cid && !Cid.TryParse(cid, out expected, out _)
            ? "expected parameter is invalid: expected a CID"
            : query.Get("conflicts") is { Length: > 0 } count
                && !int.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out conflicts)
            ? "conflicts parameter is invalid: expected a number"
            : source.Length > MaxSourceLength || !source.All(char.IsAsciiLetterOrDigit)
            ? $"source parameter is invalid: expected up to {MaxSourceLength} letters and digits"
            : query.Get("create") is not ("" or "true" or "false") || (query.Get("create") == "true" && query.Get("path").Length > 0)
            ? "create parameter is invalid: expected false, or true without a path"
            : "";
        if (error.Length > 0)
            return false;
        push = new(folder)
        {
            Owner = query.Get("owner"),
            Path = query.Get("path"),
            Expected = expected,
            Creates = query.Get("create") == "true",
            Message = query.Get("message"),
            Source = source,
            Conflicts = conflicts,
        };
        return true;
    }
}
