using Cluster.CommandLine;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Pinset.Transfer;
using Cluster.Service.Setup;
using Cluster.Service.State;
using Cluster.Storage;
using Libp2p;
using Microsoft.Extensions.Logging;

namespace Cluster.Service.Commands;

/// <summary>
/// <c>state import</c>: replaces the peer's pinset. The whole input is read and validated first: invalid input leaves the state unchanged, whereas
/// v1.1.6 has already removed it.
/// </summary>
internal static class StateImportCommand
{
    public static Command Create() => new("import", "replace the pinset by an export")
    {
        Description = HelpTexts.Get(typeof(InitCommand).Assembly, "import"),
        Arguments = "[file]",
        Options =
        [
            Option.Boolean("do not ask", "force", "f"),
            Option.Integer("give every pin this minimum of copies", "replication-min", "rmin"),
            Option.Integer("give every pin this maximum of copies", "replication-max", "rmax"),
            Option.Text("allocate every pin to these peer IDs, with commas", "allocations", "allocs"),
            OfflinePeer.ConsensusOption,
        ],
        Action = CommandContext.WithErrorHandling(RunAsync),
    };

    private static async Task<int> RunAsync(Invocation invocation, CommandContext run, CancellationToken cancellationToken)
    {
        var path = invocation.Argument(0);

        // Pipes such as /dev/stdin have no length either, but are links.
        var isEmpty = path.Length > 0 && new FileInfo(path) is { Exists: true, LinkTarget: null, Length: 0 };
        FileStream? opened = null;
        PeerOwner.Assume(run.Folder, invocation.Error.WriteLine, () => opened = path.Length > 0 ? OpenFile(path) : null);
        await using var callersFile = opened;
        using var held = ExecutionLock.Acquire(run.Folder.Root);
        var logger = run.Loggers.CreateLogger("service");
        if (!invocation.Boolean("force") && isEmpty)
            StateCommandLog.EmptyInput(logger);
        if (!invocation.Boolean("force")
            && !await Confirmation.ConfirmAsync(invocation, "The pinset (state) of this peer will be replaced.", cancellationToken))
            return 0;

        var peer = await OfflinePeer.LoadAsync(invocation, run, invocation.Text("consensus"), cancellationToken);
        await using var input = callersFile ?? (path.Length > 0 ? OpenFile(path) : await OpenInputAsync(invocation, cancellationToken));
        var options = OptionsOf(invocation) with { Defaults = new(peer.Configuration.Cluster.Replication, peer.Id) };
        var keys = 0;
        options = options with { OnKey = () => Interlocked.Increment(ref keys) };
        ulong count;
        try
        {
            using var progress = TransferProgress.Create(
                invocation.Error, dataOnTerminal: input is not FileStream && !Console.IsInputRedirected, "bytes", input is FileStream { CanSeek: true } file ? file.Length : 0);

            // The import logs where it keeps the old state as soon as the input is read, so the line must be gone by then.
            var counted = new CountingStream(input, done => progress?.Report(done), () => progress?.Dispose());
            count = await StateManager.ImportAsync(peer, counted, options, logger, cancellationToken);
            peer.RecordReplacement();
            PeerSetup.CancelJoin(run.Folder);
        }
        catch (Exception error) when (error is FormatException or IOException or StorageException or UnauthorizedAccessException)
        {
            if (error is StateImportException invalid)
                StateCommandLog.InvalidEntry(logger, invalid.Line);
            throw new StartupException("importing state", error.Message, error);
        }

        StateCommandLog.Imported(logger);
        StateCommandLog.ImportedPins(logger, count);
        if (keys > 0)
            StateCommandLog.ImportedKeys(logger, keys);
        else
            peer.WarnIfClosed(logger);
        if (count == 0)
            StateCommandLog.EmptyInput(logger);
        return 0;
    }

    private static StateImportOptions OptionsOf(Invocation invocation)
    {
        var allocations = new List<PeerId>();
        foreach (var text in invocation.Text("allocations").Split(',', StringSplitOptions.RemoveEmptyEntries))
        {
            // Invalid peer ids are skipped without an error, as in v1.1.6.
            if (PeerId.TryParse(text, out var peer, out _))
                allocations.Add(peer);
        }

        return new StateImportOptions
        {
            ReplicationMinimum = invocation.Integer("replication-min"),
            ReplicationMaximum = invocation.Integer("replication-max"),
            Allocations = allocations,
        };
    }

    private static async Task<Stream> OpenInputAsync(Invocation invocation, CancellationToken cancellationToken)
    {
        await invocation.Output.PrintAsync("reading from stdin, Ctrl-D to finish\n");
        await invocation.Output.FlushAsync(cancellationToken);
        return invocation.Channels.InputBytes;
    }

    private static FileStream OpenFile(string path)
    {
        try
        {
            return new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.Read, 1, FileOptions.SequentialScan);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new StartupException("reading import file", ConfigurationFile.Reason(path, error), error);
        }
    }
}
