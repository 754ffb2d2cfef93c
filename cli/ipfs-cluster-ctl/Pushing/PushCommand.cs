using Cluster.CommandLine;
using Cluster.Contracts;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Folders;
using Cluster.Ctl.Ignoring;
using Cluster.Model;
using Cluster.RestClient;

namespace Cluster.Ctl.Pushing;

/// <summary><c>folder push</c>.</summary>
internal static class PushCommand
{
    private const int MaxAttempts = 3;

    public static Command Command { get; } = new("push", "Make a folder equal to a local directory, as one version")
    {
        Description = """
            Stores the directory with its hidden files, modes, dates and symbolic links, and
            removes from the folder what it lacks. The folder is created if it is missing.
            Without changes there is no new version. After a break, the same command continues.

            It reads only the files whose size, dates or inode have changed since the last
            push. A file that cannot be read, or that changes meanwhile, keeps its earlier
            entry, and special files are skipped. Each such path is listed, and the exit code
            is 3. It refuses a directory without files, and a push that would undo the change
            of another client. A version inherits the pin options that you do not give.

            Example:
              ipfs-cluster-ctl folder push -Q --ignore '*.tmp' /srv/archive archive
            """,
        Arguments = "<DIR> <FOLDER[/PATH]>",
        Options =
        [
            FolderOptions.Message,
            Option.Boolean("Only list what would change", "dry-run"),
            Option.Boolean("Read all files, even those that look unchanged", "checksum"),
            Option.Boolean("Push even an empty directory, and undo the changes of others", "force", "f"),
            Option.Boolean("Print nothing unless something is wrong", "quieter", "Q"),
            .. UploadFilter.Options,
            .. FolderOptions.Pin,
            Option.Integer("For a new folder, 0 (Qm...) or 1 (baf...)", "cid-version"),
            FolderOptions.Owner,
        ],
        Action = FolderChange.Command(RunAsync),
    };

    private static async Task RunAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var options = await PushOptions.ReadAsync(invocation, context, cancellationToken);
        var result = await PushAsync(invocation, context, options, cancellationToken);
        foreach (var problem in context.Json ? [] : result.Problems)
        {
            var outcome = problem.KeepsEarlier ? "kept the earlier" : "skipped";
            await invocation.Error.WriteAsync(TerminalText.Escape($"{outcome} {problem.Path}: {problem.Reason}") + "\n", cancellationToken);
        }

        await FolderChange.NoteAsync(invocation, result.Warnings.Distinct());
        if (!options.IsQuiet || (context.Json && result.Problems.Count + result.Warnings.Count > 0))
            await ApiCommand.PrintAsync(invocation, context, result.ToJson(), result.ToText());
        if (result.Problems.Count > 0)
            throw new CommandException(string.Empty, result.DescribeProblems(), ExitCodes.Incomplete);
    }

    /// <summary>Begins again if the folder or its copies have turned out to be otherwise than an attempt has assumed.</summary>
    private static async Task<PushResult> PushAsync(
        Invocation invocation, CtlContext context, PushOptions options, CancellationToken cancellationToken)
    {
        var needsList = false;
        var sendsAll = false;
        for (var attempts = 1; ; attempts++)
        {
            var target = await PushTarget.ResolveAsync(context.Client, invocation.Argument(1), options.Owner, cancellationToken);
            var attempt = new PushAttempt(invocation, context, options, target) { NeedsList = needsList, SendsAllIfDamaged = sendsAll };
            try
            {
                return await attempt.RunAsync(cancellationToken);
            }
            catch (Exception error) when (attempts < MaxAttempts && MayPassAfresh(error))
            {
                needsList |= error.GetCause() == ErrorCause.BlocksMissing;
                sendsAll |= attempt.HasMetDamage && error.GetCause() is ErrorCause.BlocksMissing or ErrorCause.CopyNotHealed;
            }
            catch (Exception error) when (error is ClusterApiException or OperationCanceledException or InvalidRequestException)
            {
                const string Advice = "the cluster keeps what was sent for seven days, and the same command continues the push. "
                    + "Until then it counts against a quota, unless you run \"add --discard\".";
                if (attempt.HasPieces)
                    await FolderChange.NoteAsync(invocation, Advice);
                throw;
            }
            catch (NoGoodCopyException error)
            {
                throw new CommandException(string.Empty, error.Message, ExitCodes.PeerError);
            }
            catch (IOException error)
            {
                throw new CommandException("reading the cache or a temporary file", $"{ErrorText.Cause(error)}. Push again.");
            }
        }
    }

    private static bool MayPassAfresh(Exception error) => error is NoGoodCopyException || error.GetCause()
        is ErrorCause.BlocksMissing or ErrorCause.CopyNotHealed or ErrorCause.PathConflict or ErrorCause.FolderExists
        or ErrorCause.NotPinned or ErrorCause.VersionUnpinned;
}
