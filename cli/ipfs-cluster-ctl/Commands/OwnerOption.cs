using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;

namespace Cluster.Ctl.Commands;

/// <summary>The option <c>--owner</c> of the commands that remove and restore pins.</summary>
internal static class OwnerOption
{
    private const int MaxParties = 100;

    /// <summary>Returns the user that the option names; empty without it.</summary>
    /// <exception cref="CommandException">The value is empty. An unset variable of a script must not select the pins of all.</exception>
    public static string Read(Invocation invocation) => invocation.Text("owner") is var owner
        && (owner.Trim().Length > 0 || !invocation.IsGiven("owner"))
            ? owner
            : throw new CommandException("parsing arguments", "--owner needs a value");

    /// <summary>Names the parties who still keep the contents of which an administrator has removed only its own pins.</summary>
    public static async Task NoteRemainingAsync(Invocation invocation, IReadOnlyList<OtherParties> contents)
    {
        if (contents.Count == 0)
            return;
        var parties = contents.SelectMany(static each => each is { Owners.Count: 0, Sites.Count: 0 }
            ? ["requests of the Pinning Service API"]
            : each.Owners.Select(static owner => $"the user {owner}").Concat(each.Sites.Select(static site => $"the site {site}")));
        var subject = contents.Count == 1 ? "your own pin has ended, but the content stays" : $"{contents.Count} of the items stay pinned";
        await invocation.NoteAsync($"{subject} for {string.Join(", ", parties.Distinct().Take(MaxParties))}. "
            + "To remove it for everybody, give --force.");
    }

    /// <summary>Names the users who have lost content, because it was unpinned without the option.</summary>
    public static async Task NoteLossAsync(Invocation invocation, IEnumerable<string> losses)
    {
        if (string.Join(", ", losses) is not { Length: > 0 } names)
            return;
        await invocation.NoteAsync($"this has also ended the pins of these users: {names}. \"pin restore\" gives the content back to them. "
            + "To remove only one user's pin, give --owner.");
    }
}
