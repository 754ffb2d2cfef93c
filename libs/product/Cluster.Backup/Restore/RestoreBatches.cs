using System.Buffers;
using System.Runtime.CompilerServices;
using Ipld;

namespace Cluster.Backup;

/// <summary>A pin with its records, or a record that belongs to no pin.</summary>
/// <param name="Number">Its position among the items of the backup.</param>
/// <param name="Entry">Its first line.</param>
/// <param name="Lines">All its lines, with their line ends.</param>
/// <param name="Unsaved">Why the backup has not saved its content; null if it has.</param>
internal sealed record RestoreItem(int Number, PinsetEntry Entry, byte[] Lines, PinProblem? Unsaved);

/// <summary>Divides the lines of a backup into the calls of a restore.</summary>
internal static class RestoreBatches
{
    private const int MaxItems = 1000;
    private const int MaxBytes = 2 << 20;

    /// <summary>
    /// Returns batches in the order of the backup. Each has only records, only roots of sharded files, or only other pins.
    /// </summary>
    public static async IAsyncEnumerable<List<RestoreItem>> SplitAsync(
        IAsyncEnumerable<RestoreItem> items, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var (batch, bytes) = (new List<RestoreItem>(), 0);
        await foreach (var item in items.WithCancellation(cancellationToken))
        {
            if (batch is [{ Entry: var first }, ..] && (batch.Count == MaxItems || bytes + item.Lines.Length > MaxBytes
                || (first.IsRecord, first.IsSharded) != (item.Entry.IsRecord, item.Entry.IsSharded)))
            {
                yield return batch;
                (batch, bytes) = ([], 0);
            }

            batch.Add(item);
            bytes += item.Lines.Length;
        }

        if (batch.Count > 0)
            yield return batch;
    }

    /// <summary>Returns the items of a backup. A record belongs to the pin before it, if there is one.</summary>
    /// <param name="store">The store.</param>
    /// <param name="manifest">The backup.</param>
    /// <param name="selected">The pins to return, in CID version 1; null for all items.</param>
    /// <param name="cancellationToken">Cancels the reading.</param>
    public static async IAsyncEnumerable<RestoreItem> ReadAsync(
        IBackupStore store, Manifest manifest, HashSet<Cid>? selected, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var lines = new ArrayBufferWriter<byte>();
        RestoreItem? item = null;
        await foreach (var (entry, problem) in ListReader.ReadAsync(store, manifest, cancellationToken))
        {
            if (item is null || item.Entry.IsRecord || !entry.IsRecord)
            {
                if (IsSelected(item))
                    yield return item! with { Lines = lines.WrittenSpan.ToArray() };
                item = new((item?.Number ?? -1) + 1, entry, [], problem);
                lines.ResetWrittenCount();
            }

            lines.Write(entry.Line);
            lines.Write("\n"u8);
        }

        if (IsSelected(item))
            yield return item! with { Lines = lines.WrittenSpan.ToArray() };

        bool IsSelected(RestoreItem? read) => read is not null && (selected is null || selected.Contains(read.Entry.Cid.ToV1()));
    }
}
