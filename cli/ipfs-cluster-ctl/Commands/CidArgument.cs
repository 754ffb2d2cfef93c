using Cluster.CommandLine;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Model.PinLists;
using Cluster.RestClient;
using Ipld;

namespace Cluster.Ctl.Commands;

/// <summary>
/// Parses the arguments that name content: <c>CID</c>, <c>CID/path</c>, <c>/ipfs/CID/path</c>, <c>ipfs://CID/path</c> or a gateway URL.
/// The last three come from browsers, so their percent signs are decoded. It also explains what people give instead, such as a name.
/// </summary>
internal static class CidArgument
{
    /// <summary>Returns the pin and the path of an argument that may also begin with <c>NAME</c> or <c>NAME@VERSION</c>.</summary>
    /// <remarks>The command must have the option <see cref="Folders.FolderOptions.Owner"/>.</remarks>
    /// <returns>The name is empty if the argument has a CID.</returns>
    /// <exception cref="CommandException">The text names no content.</exception>
    public static async Task<(Cid Cid, string Path, string Name)> FindAsync(
        Invocation invocation, string text, CancellationToken cancellationToken)
    {
        // A misplaced key is not sent to the peer as a name.
        if (text.Length == 0 || IsContent(text) || SecretText.Hide(text) != text)
        {
            var (cid, path) = ParseContent(text);
            return (cid, path, string.Empty);
        }

        var context = CtlContext.Get(invocation);
        try
        {
            var request = new ResolveNameRequest { Name = text, Owner = invocation.Text("owner") };
            var found = await context.Client.CallAsync<ResolvedName>(request, cancellationToken);
            await Folders.FolderChange.NoteAsync(invocation, found.Warnings);
            return (Cid.Parse(found.Cid), found.Path, found.Name);
        }
        catch (ClusterApiException error) when (error.Cause == ErrorCause.NotPinned)
        {
            throw CreateNameError($"{error.Message.TrimEnd('.')}.");
        }
        catch (ClusterApiException error) when (error.Error.Code == 404 && error.Cause != ErrorCause.VersionUnpinned)
        {
            // An older peer knows no names.
            throw CreateError(text);
        }
        catch (ClusterApiException error) when (error.Error.Code == 0)
        {
            var failure = $"{Output.PeerErrors.Describe(error)}. {Output.PeerErrors.Advise(error)}";
            throw CreateNameError($"the peer could not be asked for that name: {failure}");
        }

        CommandException CreateNameError(string reason)
        {
            var advice = Path.Exists(text) || text.StartsWith('/') || LooksLikeCid(text) ? $" {Advise(text)}" : "";
            return new(string.Empty, $"\"{text}\" is not a CID, and {reason}{advice}");
        }
    }

    /// <summary>Returns the CID that an argument names. A path is resolved by the peer, and so must lie within a pin.</summary>
    /// <exception cref="CommandException">The text names no content.</exception>
    public static Task<Cid> ResolveAsync(Invocation invocation, string text, CancellationToken cancellationToken) =>
        ResolveAsync(invocation, ParseContent(text), cancellationToken);

    /// <summary>Returns the CID of the entry at a path.</summary>
    public static async Task<Cid> ResolveAsync(Invocation invocation, (Cid Root, string Path) entry, CancellationToken cancellationToken)
    {
        var (root, path) = entry;
        if (path.Length == 0)
            return root;
        try
        {
            var request = new GetContentInfoRequest { Cid = root.ToString(), Path = path };
            var cid = Cid.Parse((await CtlContext.Get(invocation).Client.CallAsync<ContentInfo>(request, cancellationToken)).Cid);
            await invocation.NoteAsync($"{path} has the CID {cid}, and is a part of the pin {root}.");
            return cid;
        }
        catch (ClusterApiException error) when (error.Cause == ErrorCause.NotPinned)
        {
            var advice = "Give the entry's own CID, which \"ipfs resolve\" prints.";
            throw new CommandException(string.Empty, $"the peer cannot look up {path}, because {root} is not pinned. {advice}");
        }
    }

    /// <summary>Returns the CID of an argument that has no path. Prefer <see cref="ResolveAsync"/>, which accepts a path too.</summary>
    /// <exception cref="CommandException">The text is no CID.</exception>
    public static Cid Parse(string text) => ParseContent(text) is (var cid, "") ? cid : throw CreateError(text);

    /// <summary>Returns the path as the REST API takes it in a URL, where the peer decodes it. It may begin with an IPNS name.</summary>
    /// <exception cref="CommandException">The text is no CID or path.</exception>
    public static string ParsePath(string text)
    {
        try
        {
            return text.Contains("://", StringComparison.Ordinal) && ParseTarget(text) is { } target
                ? string.Join('/', ContentPath.Normalize(target).Split('/').Select(Uri.EscapeDataString))
                : ContentPath.Normalize(text);
        }
        catch (InvalidRequestException)
        {
            throw CreateError(text);
        }
    }

    /// <summary>Returns the CID and the path below it.</summary>
    /// <exception cref="CommandException">The text names no content.</exception>
    public static (Cid Cid, string Path) ParseContent(string text) => (ParseTarget(text) ?? "").Split('/', 4) switch
    {
        ["", "ipfs", var cid, var path] => (Cid.Parse(cid), path),
        ["", "ipns", ..] => throw new CommandException("", "the cluster keeps CIDs and no IPNS names. Get the CID with \"ipfs resolve\"."),
        [not "" and var cid] => (Cid.Parse(cid), ""),
        _ => throw CreateError(text),
    };

    /// <summary>Returns whether a text names content in one of the forms.</summary>
    public static bool IsContent(string text) => ParseTarget(text) is not null;

    private static string? ParseTarget(string text) =>
        PinListItem.ParseTarget(text.StartsWith("/ipfs/", StringComparison.Ordinal) ? Uri.UnescapeDataString(text) : text);

    private static CommandException CreateError(string text) =>
        new(string.Empty, text.Length == 0 ? "a CID is missing. \"pin ls\" lists the pins." : $"\"{text}\" is not a CID. {Advise(text)}");

    private static bool LooksLikeCid(string text) =>
        text.StartsWith("Qm", StringComparison.Ordinal) || text.StartsWith("baf", StringComparison.Ordinal);

    private static string Advise(string text)
    {
        if (PinListItem.ParseTarget(text)?.Replace("/ipfs/", "", StringComparison.Ordinal).Split('/')[0] is { Length: > 0 } cid)
            return $"The CID in it is {cid}.";
        if (text.StartsWith('/') && !Path.Exists(text))
            return "A path has the form /ipfs/CID/name or /ipns/NAME.";
        if (LooksLikeCid(text))
            return "It looks like one that is cut off or mistyped; copy it again from \"pin ls\".";
        var find = $"To find the CID of a pin by its name, use \"pin ls --search {UsageAdvice.Quote(text)}\".";
        return Path.Exists(text) ? $"{find} To upload the local file of that name, use \"add\"." : find;
    }
}
