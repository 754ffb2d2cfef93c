using System.IO.Pipelines;
using Cluster.Backup;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Downloads;
using Cluster.Ctl.Output;
using Cluster.Web;
using Ipld;

namespace Cluster.Ctl.Backups;

/// <summary><c>backup get</c>, and <c>backup ls</c> with a CID. Neither needs a peer.</summary>
internal static class SavedContentCommands
{
    public static async Task GetAsync(BackupSession session, CancellationToken cancellationToken)
    {
        var (root, path) = ReadArgument(session);
        var name = LocalNames.Fit(GetName(root, path), OperatingSystem.IsWindows());
        var target = ContentCommands.ChooseTarget(session.Invocation.Text("output"), name);
        using var content = new SavedContent(session.Context);
        var (cid, node) = await content.ResolveAsync(root, path, cancellationToken);
        try
        {
            await ExtractAsync(session, content, cid, target, cancellationToken);
        }
        catch (LostBlockException) when (node.IsDirectory)
        {
            var lost = await content.OmitLostAsync(cid, cancellationToken);
            await ExtractAsync(session, content, cid, target, cancellationToken);
            ThrowIfLost(lost);
        }
    }

    public static async Task ListAsync(BackupSession session, CancellationToken cancellationToken)
    {
        var (root, path) = ReadArgument(session);
        if (session.Id is { } id)
            (await Catalog.ReadAsync(session.Context.Store, cancellationToken)).Find(id);
        using var content = new SavedContent(session.Context);
        var (cid, node) = await content.ResolveAsync(root, path, cancellationToken);
        var links = node.IsDirectory
            ? content.ListAsync(node, cancellationToken)
            : AsyncEnumerable.Repeat(new DagPbLink(cid, GetName(root, path), 0), 1);
        long lost = 0;
        session.Write(string.Empty);
        var entries = Commands.ListCommand.Sort(links.Select(DescribeAsync));
        await Commands.ListCommand.PrintAsync(session.Invocation, session.Ctl, entries, cancellationToken);
        ThrowIfLost(lost);

        async ValueTask<ContentEntry> DescribeAsync(DagPbLink link, CancellationToken token)
        {
            var entry = new ContentEntry { Name = LocalNames.Escape(link.Name, forWindows: false), Cid = link.Cid.ToString() };
            try
            {
                (entry.Type, entry.SizeBytes) = await content.ReadNodeAsync(link.Cid, token) switch
                {
                    { IsFile: true } file => (EntryType.File, file.Size),
                    { IsDirectory: true } => (EntryType.Directory, 0),
                    { IsSymbolicLink: true } symbolic => (EntryType.Symlink, symbolic.Size),
                    _ => (EntryType.Unspecified, 0),
                };
            }
            catch (LostBlockException error)
            {
                lost++;
                session.Note($"{entry.Name}: {error.Message}.");
            }

            return entry;
        }
    }

    private static (Cid Root, string Path) ReadArgument(BackupSession session) => session.Invocation.Arguments is [_, var argument]
        ? CidArgument.ParseContent(argument)
        : throw new CommandException("parsing arguments", "give a location and one CID, which a path may follow");

    private static string GetName(Cid root, string path) => path.Split('/')[^1] is not ("" or "." or "..") and var last ? last : $"{root}";

    private static void ThrowIfLost(long count)
    {
        if (count > 0)
        {
            throw BackupSession.CreateIncompleteError(
                $"the backup has lost {HumanReadable.Count(count, "file")} of this directory. See \"backup verify --read-data\"");
        }
    }

    /// <summary>Goes through a tar archive, so that names and links are handled as safely as by <c>get</c>.</summary>
    private static async Task ExtractAsync(
        BackupSession session, SavedContent content, Cid root, string target, CancellationToken cancellationToken)
    {
        var pipe = new Pipe();
        var extractor = new ArchiveExtractor(target) { Progress = ShowProgress };
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var writing = WriteAsync();
        try
        {
            await extractor.ExtractAsync(pipe.Reader.AsStream(), cancellationToken);
        }
        finally
        {
            await ended.CancelAsync();
            await writing;
        }

        foreach (var note in extractor.Notes)
            session.Note(note);
        var summary = Summarize(extractor.Files, extractor.Bytes);
        session.Print($"saved {target} ({summary})", ("path", target), ("files", extractor.Files), ("bytes", extractor.Bytes));

        async Task WriteAsync()
        {
            var written = content.WriteTarAsync(root, pipe.Writer.AsStream(leaveOpen: true), ended.Token);
            await written.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // The reader of the pipe throws the error.
            await pipe.Writer.CompleteAsync(written.IsCanceled ? new OperationCanceledException() : written.Exception?.InnerException);
        }

        void ShowProgress(long files, long bytes) => session.ShowText(Summarize(files, bytes));

        static string Summarize(long files, long bytes) => $"{HumanReadable.Count(files, "file")}, {BackupSession.FormatBytes(bytes)}";
    }
}
