using Cluster.CommandLine;

namespace Cluster.Service.Commands;

/// <summary>Asks for confirmation on the terminal, as v1.1.6 does.</summary>
internal static class Confirmation
{
    private const int MaxAttempts = 3;

    /// <summary>Asks until the answer is <c>y</c> or <c>n</c>, at most three times; no answer counts as no.</summary>
    public static async Task<bool> ConfirmAsync(Invocation invocation, string text, CancellationToken cancellationToken)
    {
        // At the end of the input the last answer counts.
        var answer = "";
        for (var i = 0; i < MaxAttempts; i++)
        {
            await invocation.Output.PrintAsync($"{text} Continue? [y/n]: ");
            await invocation.Output.FlushAsync(cancellationToken);
            // Only the first word counts.
            answer = (await invocation.Channels.Input.ReadLineAsync(cancellationToken))?.Trim().Split(' ', '\t')[0] ?? answer;
            switch (answer)
            {
                case "y" or "Y":
                    return true;
                case "n" or "N":
                    return false;
                case "":
                    return await ExplainAsync(invocation);
                default:
                    await invocation.Output.PrintAsync("Please press either 'y' or 'n'\n");
                    break;
            }
        }

        return await ExplainAsync(invocation);
    }

    /// <summary>Tells a user who has not answered that nothing was done. The exit code is 0 all the same, as in v1.1.6.</summary>
    private static async Task<bool> ExplainAsync(Invocation invocation)
    {
        if (invocation.Channels is { IsTerminal: true, IsInputTerminal: false })
            await invocation.Output.WriteAsync("\n");
        await invocation.NoteAsync(
            "nothing was changed, because the question was not answered with y. "
            + "In a script, or with data on standard input, put --force after the command.");
        return false;
    }
}
