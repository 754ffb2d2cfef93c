using System.Runtime.InteropServices;
using Cluster.Contracts.Api.V1;
using Ipld;

namespace Cluster.Ctl.Pulling;

/// <summary>Work that goes through the blocks of one stored file, in any order. Many such jobs share each request.</summary>
internal abstract class FileJob(RemoteNode file)
{
    private const int MaxParts = 2048;

    /// <summary>Keeps a request to a few large files, so that one is finished before the next begins.</summary>
    private const long MaxRequestBytes = 256 << 20;

    private long _openParts = 1;

    protected RemoteNode Node => file;

    /// <summary>Whether it needs no more blocks.</summary>
    protected bool IsEnded { get; set; }

    private FilePart FirstPart => new(file, 0, file.Size, 0);

    /// <summary>Runs jobs to their ends. One that fails is told so, and does not stop the others.</summary>
    /// <exception cref="IOException">The disk is full.</exception>
    public static async Task RunAsync(IEnumerable<FileJob> jobs, NodeSource source, NodeForm form, CancellationToken cancellationToken)
    {
        using var unstarted = jobs.GetEnumerator();
        var open = new Stack<(FileJob Job, FilePart Part)>();
        while (TakeBatch() is [_, ..] batch)
        {
            var answers = new List<FilePart>?[batch.Count];
            var routes = batch.ConvertAll(static each => each.Part.Route);
            await source.ReadAsync(
                routes, form, (index, node) => answers[index] = batch[index].Job.Accept(batch[index].Part, node), cancellationToken);
            for (var index = batch.Count - 1; index >= 0; index--)
            {
                foreach (var part in Enumerable.Reverse(answers[index] ?? []))
                    open.Push((batch[index].Job, part));
            }
        }

        List<(FileJob Job, FilePart Part)> TakeBatch()
        {
            List<(FileJob, FilePart)> batch = [];
            for (var bytes = 0L; batch.Count < MaxParts && bytes < MaxRequestBytes && (open.Count > 0 || unstarted.MoveNext());)
            {
                cancellationToken.ThrowIfCancellationRequested();
                var (job, part) = open.Count > 0 ? open.Pop() : (unstarted.Current, unstarted.Current.FirstPart);
                if (!job.Needs(part))
                    continue;
                batch.Add((job, part));
                bytes += Math.Min(part.Size, MaxRequestBytes);
            }

            return batch;
        }
    }

    /// <summary>Returns true if it has dealt with a part without its block.</summary>
    protected abstract bool TryLocally(FilePart part);

    /// <summary>Deals with the bytes that a block has itself, or with their hash if it is an outline.</summary>
    protected abstract void Take(long offset, ReadOnlyMemory<byte> data, ContentNode node);

    /// <summary>Is called when all parts have been dealt with.</summary>
    protected abstract void Finish();

    protected abstract void Fail(string reason);

    /// <summary>Saves a copy of the block, which is a large object.</summary>
    private static byte[] GetBytes(ContentNode answer) =>
        MemoryMarshal.TryGetArray(answer.Block.Memory, out var part) && part.Array?.Length == part.Count
            ? part.Array
            : answer.Block.ToByteArray();

    private static List<FilePart> ListParts(FilePart part, FileNode node, int omittedBytes)
    {
        if (node.Links.Count != node.Fields.BlockSizes.Count || node.Size != part.Size - omittedBytes)
            throw new InvalidDataException("its blocks state different sizes");
        var parts = new List<FilePart>(node.Links.Count);
        var offset = part.Offset + node.Data.Length + omittedBytes;
        foreach (var (link, size) in node.Links.Zip(node.Fields.BlockSizes))
        {
            // An empty part adds nothing, and a few blocks could describe any number of them.
            if (size > 0)
                parts.Add(new(new(link.Cid, part.Route), offset, (long)size, link.Size));
            offset += (long)size;
        }

        return parts;
    }

    private bool Needs(FilePart part)
    {
        var isNeeded = false;
        Guard(() =>
        {
            isNeeded = !TryLocally(part);
            if (!isNeeded)
                CountPart(newParts: 0);
        });
        return isNeeded;
    }

    /// <summary>Returns the parts below a block.</summary>
    private List<FilePart>? Accept(FilePart part, ContentNode answer)
    {
        List<FilePart>? parts = null;
        Guard(() =>
        {
            if (answer.Missing)
                throw new InvalidDataException("no reachable peer has a sound copy of it");
            if (FileNode.Parse(part.Route.Cid, GetBytes(answer)) is not { IsFile: true } node)
                throw new InvalidDataException("one of its blocks is no part of a file");
            parts = ListParts(part, node, answer.OmittedBytes);
            Take(part.Offset, node.Data, answer);
            CountPart(parts.Count);
        });
        return parts;
    }

    private void CountPart(int newParts)
    {
        _openParts += newParts - 1;
        if (_openParts == 0 && !IsEnded)
            Finish();
    }

    private void Guard(Action step)
    {
        if (IsEnded)
            return;
        try
        {
            step();
        }
        catch (Exception error) when (error is InvalidDataException or IpldDecodeException || LocalFiles.ConcernsOneEntry(error))
        {
            IsEnded = true;
            Fail(LocalFiles.Describe(error));
        }
    }
}
