using Cluster.CommandLine;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Service.State;
using Cluster.Storage;
using Microsoft.Extensions.Logging;

namespace Cluster.Service.Commands;

/// <summary><c>state cleanup</c>: removes the state of this peer.</summary>
internal static class StateCleanupCommand
{
    public static Command Create() => new("cleanup", "put this peer's pinset aside")
    {
        Description = HelpTexts.Get(typeof(InitCommand).Assembly, "cleanup"),
        Options = [Option.Boolean("do not ask", "force", "f"), OfflinePeer.ConsensusOption],
        Action = CommandContext.WithErrorHandling(RunAsync),
    };

    private static async Task<int> RunAsync(Invocation invocation, CommandContext run, CancellationToken cancellationToken)
    {
        PeerOwner.Assume(run.Folder, invocation.Error.WriteLine);
        using var held = ExecutionLock.Acquire(run.Folder.Root);
        if (!invocation.Boolean("force")
            && !await Confirmation.ConfirmAsync(invocation, "The peer state will be removed.  Existing pins may be lost.", cancellationToken))
            return 0;

        var peer = await OfflinePeer.LoadAsync(invocation, run, invocation.Text("consensus"), cancellationToken);
        try
        {
            await StateManager.CleanAsync(peer, run.Loggers.CreateLogger("service"), run.Loggers.CreateLogger("crdt"), cancellationToken);
            peer.RecordReplacement();
        }
        catch (Exception error) when (error is IOException or StorageException or UnauthorizedAccessException)
        {
            throw new StartupException("cleaning state", error.Message, error);
        }

        StateCommandLog.Cleaned(run.Loggers.CreateLogger("service"));
        peer.WarnIfClosed(run.Loggers.CreateLogger("service"));
        return 0;
    }
}
