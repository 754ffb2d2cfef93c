using System.Buffers;
using Cluster.CommandLine;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Pinset;
using Cluster.Pinset.Transfer;
using Cluster.Service.State;
using Cluster.Storage;
using Microsoft.Extensions.Logging;

namespace Cluster.Service.Commands;

/// <summary><c>state export</c>: writes the pinset, one JSON pin per line.</summary>
internal static class StateExportCommand
{
    public static Command Create() => new("export", "write the pinset as lines of JSON")
    {
        Description = HelpTexts.Get(typeof(InitCommand).Assembly, "export"),
        Options =
        [
            Option.Text("write to this file instead of standard output", "file", "f"),
            Option.Boolean("export what is still readable of a damaged state", "salvage"),
            OfflinePeer.ConsensusOption,
        ],
        Action = CommandContext.WithErrorHandling(RunAsync),
    };

    private static async Task<int> RunAsync(Invocation invocation, CommandContext run, CancellationToken cancellationToken)
    {
        using var target = new OutputFile(run.Folder, invocation.Text("file"));
        PeerOwner.Assume(run.Folder, invocation.Error.WriteLine, target.OpenAsCaller);
        using var held = ExecutionLock.Acquire(run.Folder.Root);
        var peer = await OfflinePeer.LoadAsync(invocation, run, invocation.Text("consensus"), cancellationToken);
        var service = run.Loggers.CreateLogger("service");
        using var database = invocation.Boolean("salvage") ? null : peer.OpenDatabase(service, cancellationToken);
        await using var file = target.Create();
        long count;
        try
        {
            var output = file ?? invocation.Channels.OutputBytes;
            count = database is null
                ? StateManager.Salvage(peer, output, service, cancellationToken)
                : await WriteAsync(PinStore.Open(database), invocation, file, cancellationToken);

            // The file must be on disk before success is reported.
            await output.FlushAsync(cancellationToken);
            if (file is { CanSeek: true })
                file.Flush(flushToDisk: true);
        }
        catch (Exception error) when (error is IOException or StorageException or InvalidDataException or UnauthorizedAccessException)
        {
            throw new StartupException("exporting state", error.Message, error);
        }

        if (count == 0)
            StateCommandLog.NothingExported(service);
        StateCommandLog.Exported(service);
        return 0;
    }

    private static async Task<long> WriteAsync(PinStore store, Invocation invocation, FileStream? file, CancellationToken cancellationToken)
    {
        var output = file ?? invocation.Channels.OutputBytes;
        using var progress = TransferProgress.Create(
            invocation.Error, dataOnTerminal: file is null && !Console.IsOutputRedirected, "pins", (long)store.Totals.Count);
        using var export = new StateExport(store);
        var buffer = new ArrayBufferWriter<byte>(128 << 10);
        while (export.WriteSome(buffer, 64 << 10))
        {
            await output.WriteAsync(buffer.WrittenMemory, cancellationToken);
            buffer.ResetWrittenCount();
            progress?.Report(export.Count);
        }

        return export.Count;
    }
}
