using Cluster.CommandLine;
using Cluster.Ctl.PinLists;
using Cluster.RestClient;
using Ipld;

namespace Cluster.Ctl.Commands;

/// <summary>Parses the arguments that name content, and explains what people give instead: a name, a file, a link or half a CID.</summary>
internal static class CidArgument
{
    /// <exception cref="CommandException">The text is no CID.</exception>
    public static Cid Parse(string text) => Cid.TryParse(text, out var cid, out _) ? cid : throw CreateError(text);

    /// <summary>Returns the path for a CID or a path.</summary>
    /// <exception cref="CommandException">The text is neither.</exception>
    public static string ParsePath(string text)
    {
        try
        {
            return ContentPath.Normalize(text);
        }
        catch (InvalidRequestException)
        {
            throw CreateError(text);
        }
    }

    /// <summary>Returns the CID and the path below it for <c>CID/path</c>, <c>/ipfs/CID/path</c> or a gateway URL.</summary>
    /// <exception cref="CommandException">The text is none of these.</exception>
    public static (Cid Cid, string Path) ParseContent(string text) => (PinListItem.ParseTarget(text) ?? "").Split('/', 4) switch
    {
        ["", "ipfs", var cid, var path] => (Parse(cid), path),
        ["", "ipns", ..] => throw new CommandException("", "the cluster keeps CIDs and no IPNS names. Get the CID with \"ipfs resolve\"."),
        [not "" and var cid] => (Parse(cid), ""),
        _ => throw CreateError(text),
    };

    private static CommandException CreateError(string text) =>
        new(string.Empty, text.Length == 0 ? "a CID is missing. \"pin ls\" lists the pins." : $"\"{text}\" is not a CID. {Advise(text)}");

    private static string Advise(string text)
    {
        if (PinListItem.ParseTarget(text)?.Replace("/ipfs/", "", StringComparison.Ordinal).Split('/')[0] is { Length: > 0 } cid)
            return $"The CID in it is {cid}.";
        if (text.StartsWith('/') && !Path.Exists(text))
            return "A path has the form /ipfs/CID/name or /ipns/NAME.";
        if (text.StartsWith("Qm", StringComparison.Ordinal) || text.StartsWith("baf", StringComparison.Ordinal))
            return "It looks like one that is cut off or mistyped; copy it again from \"pin ls\".";
        var find = $"To find the CID of a pin by its name, use \"pin ls --search {UsageAdvice.Quote(text)}\".";
        return Path.Exists(text) ? $"To upload the file, use \"add\". {find}" : find;
    }
}
