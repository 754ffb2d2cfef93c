namespace Cluster.Ctl.Pulling;

/// <summary>
/// The exit codes of <c>folder diff</c> with a directory, which are those of diff(1): 1 means only that they differ. Other commands fail
/// with 1, and a wrong option or a damaged login fails before any command runs, so the code is translated when the program ends.
/// </summary>
internal static class DiffExitCodes
{
    /// <summary>The result of the command if they differ. No process exits with it.</summary>
    public const int Differs = -1;

    private const int Trouble = 2;

    public static int Translate(IReadOnlyList<string> arguments, int code) => code switch
    {
        Differs => 1,
        ExitCodes.Failure when IsLocalDiff(arguments) => Trouble,
        _ => code,
    };

    private static bool IsLocalDiff(IReadOnlyList<string> arguments) =>
        arguments.SkipWhile(static word => word != "folder").ToArray() is [_, "diff", .. var rest] && rest.Any(PullCommand.IsLocal);
}
