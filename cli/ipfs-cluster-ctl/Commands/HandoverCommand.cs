using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;

namespace Cluster.Ctl.Commands;

/// <summary><c>users handover</c>.</summary>
internal static class HandoverCommand
{
    public static Command Command { get; } = new("handover", "Give the pins, folders and sites of a user to another")
    {
        Description = """
            Everything keeps its labels, versions and copies, whatever the receiver's limits
            are. A CID that both have gets the later expiry and the higher factors. A folder's
            name that both have is refused, unless --rename gives it another one. The giver
            may be a removed user whose pins were kept. If the command is interrupted, nothing
            is lost: run it again.

            Example:
              ipfs-cluster-ctl users handover --dry-run --rename docs=alice-docs alice bob
            """,
        Arguments = "<giver> <receiver>",
        Options =
        [
            Option.Boolean("Show the effect on the receiver's quota, and change nothing", "dry-run"),
            Option.Texts("Give a folder or pins of the giver another name, as OLD=NEW; can be repeated", "rename"),
        ],
        Action = CtlContext.Command(RunAsync),
    };

    private static async Task RunAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        if (invocation.Arguments is not [var giver, var receiver])
            throw new CommandException("parsing arguments", "give the name of the present owner, and then that of the new one");
        var request = new HandOverRequest { Giver = giver, Receiver = receiver, DryRun = invocation.Boolean("dry-run") };
        foreach (var rename in invocation.GetStrings("rename"))
        {
            // The old name is a given, and may have an equals sign.
            var at = rename.LastIndexOf('=');
            if (at < 0 || !request.Renames.TryAdd(rename[..at], rename[(at + 1)..]))
                throw new CommandException("parsing rename", "give OLD=NEW, and each old name only once");
        }

        var response = await context.Client.CallAsync<HandOverResponse>(request, cancellationToken);
        await ApiCommand.PrintAsync(invocation, context, response, Format(request, response));
        foreach (var warning in response.Warnings)
            await invocation.NoteAsync($"{warning}.");
        if (response.Refusal.Length > 0)
            throw new CommandException("checking the names", TerminalText.Escape(response.Refusal));
    }

    private static string Format(HandOverRequest request, HandOverResponse response)
    {
        var (before, after) = (response.Before, response.After);
        var shared = response.SharedPinCount > 0 ? $" ({response.SharedPinCount} that {request.Receiver} has too)" : "";
        var sites = response.Sites.Count > 0 ? $" ({TerminalText.Escape(string.Join(", ", response.Sites))})" : "";
        return $"""
            {(request.DryRun ? "Would hand" : "Handed")} over from {request.Giver} to {request.Receiver}:
              Pins: {response.PinCount}{shared}
              Folders: {response.FolderCount}
              Sites: {response.Sites.Count}{sites}
            Usage of {request.Receiver}:
              Pins: {before.UsedPins} -> {UserOutput.FormatPins(after)}
              Bytes: {HumanReadable.Bytes((ulong)before.UsedBytes)} -> {UserOutput.FormatUsedBytes(after)}

            """;
    }
}
