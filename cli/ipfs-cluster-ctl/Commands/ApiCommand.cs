using Cluster.CommandLine;
using Cluster.Ctl.Output;
using Google.Protobuf;
using Duration = Google.Protobuf.WellKnownTypes.Duration;

namespace Cluster.Ctl.Commands;

/// <summary>Reads the arguments and prints the response for commands that make one call of the public API.</summary>
internal static class ApiCommand
{
    /// <summary>Returns the only argument, or fails with a description of what to give.</summary>
    public static string GetArgument(Invocation invocation, string what) =>
        invocation.Arguments is [var argument] ? argument : throw new CommandException("parsing arguments", $"give {what}");

    /// <summary>Returns the value of an option, or null if it is not given.</summary>
    public static Duration? GetDuration(Invocation invocation, string name) =>
        invocation.IsGiven(name) ? Duration.FromTimeSpan(invocation.Duration(name).ToTimeSpan()) : null;

    /// <summary>Returns whether the user answers a question with yes.</summary>
    public static async Task<bool> AskAsync(Invocation invocation, string question, CancellationToken cancellationToken)
    {
        await invocation.Error.PrintAsync($"{question} [y/N]: ");
        await invocation.Error.FlushAsync(cancellationToken);
        return (await invocation.Channels.Input.ReadLineAsync(cancellationToken))?.Trim().ToLowerInvariant() is "y" or "yes";
    }

    /// <summary>Prints the response as JSON if the user has asked for that, and otherwise the text.</summary>
    public static Task PrintAsync(Invocation invocation, CtlContext context, IMessage response, string text) =>
        context.Json ? JsonOutput.WriteAsync(invocation.Output, response) : invocation.Output.WriteAsync(text);
}
