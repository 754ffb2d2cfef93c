using System.Text;
using Cluster.CommandLine;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Pinset;
using Cluster.Pinset.CrdtStore;
using Cluster.Service.State;
using Cluster.Storage;
using Crdt;
using Microsoft.Extensions.Logging;

namespace Cluster.Service.Commands;

/// <summary><c>state crdt</c>: shows the replicated set.</summary>
internal static class StateCrdtCommands
{
    public static Command Create() => new("crdt", "inspect the pinset's history in CRDT mode")
    {
        DescribedByUsage = false,
        Before = CheckAsync,
        Subcommands =
        [
            new Command("info", "show the heads and height of the history") { Action = Opened(PrintInfoAsync) },
            new Command("dot", "draw the history for Graphviz")
            {
                Options = [Option.Text("write to this file instead of standard output", "file", "f")],
                Action = CommandContext.WithErrorHandling(WriteDotAsync),
            },
            new Command("mark-dirty", "have the peer search the history for missing parts") { Action = Opened((invocation, run, store, _) => MarkAsync(invocation, run, store, dirty: true)) },
            new Command("mark-clean", "cancel the search that mark-dirty has ordered") { Action = Opened((invocation, run, store, _) => MarkAsync(invocation, run, store, dirty: false)) },
        ],
    };

    /// <summary>Checks the configuration folder; required for all subcommands of <c>state crdt</c>, even their help.</summary>
    private static async Task<int?> CheckAsync(Invocation invocation, CancellationToken cancellationToken)
    {
        var check = CommandContext.WithErrorHandling(async (_, run, token) =>
            (await OfflinePeer.LoadAsync(invocation, run, consensus: "", token)).IsCrdt
                ? 0
                : throw new StartupException("", "crdt subcommands can only be run on peers initialized with crdt consensus"));
        return await check(invocation, cancellationToken) is var code && code != 0 ? code : null;
    }

    private static Func<Invocation, CancellationToken, Task<int>> Opened(Func<Invocation, CommandContext, PinStore, CancellationToken, Task> command) =>
        CommandContext.WithErrorHandling((invocation, run, token) =>
            RunAsync(invocation, run, openFiles: null, store => command(invocation, run, store, token), token));

    private static async Task<int> RunAsync(
        Invocation invocation, CommandContext run, Action? openFiles, Func<PinStore, Task> command, CancellationToken cancellationToken)
    {
        PeerOwner.Assume(run.Folder, invocation.Error.WriteLine, openFiles);
        using var held = ExecutionLock.Acquire(run.Folder.Root);
        var peer = await OfflinePeer.LoadAsync(invocation, run, consensus: "", cancellationToken);
        using var database = peer.OpenDatabase(run.Loggers.CreateLogger("service"), cancellationToken);
        try
        {
            await command(PinStore.Open(database));
            return 0;
        }
        catch (Exception error) when (error is StorageException or CrdtFormatException or IOException)
        {
            throw new StartupException("reading the CRDT store", error.Message, error);
        }
    }

    private static async Task PrintInfoAsync(Invocation invocation, CommandContext run, PinStore store, CancellationToken cancellationToken)
    {
        var crdt = MerkleCrdt.Open(new CrdtStoreReader(store));

        // In the log, because scripts read the output of v1.1.6.
        if (BlockHistory.Read(new CrdtStoreReader(store)) is { Bytes: > 0 } history)
            StateCommandLog.History(run.Loggers.CreateLogger("service"), history.Bytes, history.IsComplete ? "complete" : "older nodes are deleted");
        var heads = string.Join(' ', crdt.Heads.Keys.Select(static head => head.ToCid().ToString()));
        await invocation.Output.PrintAsync(
            $"Number of heads: {crdt.Heads.Count}. Current max-height: {crdt.MaxHeight}. Dirty: {(crdt.IsDirty ? "true" : "false")}\nHeads: [{heads}]");
    }

    private static async Task<int> WriteDotAsync(Invocation invocation, CommandContext run, CancellationToken cancellationToken)
    {
        var path = invocation.Text("file");
        using var target = new OutputFile(run.Folder, path);
        return await RunAsync(invocation, run, target.OpenAsCaller, WriteAsync, cancellationToken);

        async Task WriteAsync(PinStore store)
        {
            await using var file = target.Create();
            var service = run.Loggers.CreateLogger("service");
            StateCommandLog.WritingDot(service);
            var utf8 = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false);
            await using (var writer = new StreamWriter(file ?? invocation.Channels.OutputBytes, utf8, 64 << 10, leaveOpen: true))
                await DagDotWriter.WriteAsync(new CrdtStoreReader(store), writer, cancellationToken);
            StateCommandLog.WroteDot(service, path);
        }
    }

    private static async Task MarkAsync(Invocation invocation, CommandContext run, PinStore store, bool dirty)
    {
        using (var transaction = store.Begin())
        {
            var keys = new CrdtTransaction(store.Database, transaction.Batch, transaction.DagKeyPrefix);
            var crdt = MerkleCrdt.Open(keys);
            var logger = run.Loggers.CreateLogger("crdt");
            if (dirty)
            {
                StateCommandLog.MarkingDirty(logger);
                crdt.MarkDirty(keys);
            }
            else
            {
                StateCommandLog.MarkingClean(logger);
                crdt.MarkClean(keys);
            }

            transaction.Commit(Durability.Synced);
        }

        await invocation.Output.WriteAsync(dirty ? "Datastore marked 'dirty'\n" : "Datastore marked 'clean'\n");
    }
}
