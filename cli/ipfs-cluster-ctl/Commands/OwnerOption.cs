using Cluster.CommandLine;

namespace Cluster.Ctl.Commands;

/// <summary>The option <c>--owner</c> of the commands that remove and restore pins.</summary>
internal static class OwnerOption
{
    /// <summary>Returns the user that the option names; empty without it.</summary>
    /// <exception cref="CommandException">The value is empty. An unset variable of a script must not select the pins of all.</exception>
    public static string Read(Invocation invocation) => invocation.Text("owner") is var owner
        && (owner.Trim().Length > 0 || !invocation.IsGiven("owner"))
            ? owner
            : throw new CommandException("parsing arguments", "--owner needs a value");

    /// <summary>Names the users who have lost content, because it was unpinned without the option.</summary>
    public static async Task NoteLossAsync(Invocation invocation, IEnumerable<string> losses)
    {
        if (string.Join(", ", losses) is not { Length: > 0 } names)
            return;
        await invocation.NoteAsync($"this has also ended the pins of these users: {names}. \"pin restore\" gives the content back to them. "
            + "To remove only one user's pin, give --owner.");
    }
}
