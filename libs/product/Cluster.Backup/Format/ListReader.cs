using System.IO.Compression;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Ipld;

namespace Cluster.Backup;

/// <summary>Reads the files in <c>lists/</c>. The methods throw a <see cref="BackupException"/> for a damaged or missing file.</summary>
public static class ListReader
{
    /// <summary>Returns the entries of a backup, each pin with the reason why its content was not saved, if there is one.</summary>
    public static async IAsyncEnumerable<(PinsetEntry Entry, PinProblem? Problem)> ReadAsync(
        IBackupStore store, Manifest manifest, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var unsaved = ReadAsync(store, manifest.Unsaved, ParseProblem, cancellationToken).GetAsyncEnumerator(cancellationToken);
        var next = await unsaved.MoveNextAsync() ? unsaved.Current : null;
        PinProblem? problem = null;
        await foreach (var entry in ReadEntriesAsync(store, manifest.Lists, cancellationToken))
        {
            if (next?.Cid == entry.Cid)
                (problem, next) = (next, await unsaved.MoveNextAsync() ? unsaved.Current : null);
            yield return (entry, problem?.Cid == entry.Cid ? problem : null);
        }
    }

    internal static IAsyncEnumerable<PinsetEntry> ReadEntriesAsync(
        IBackupStore store, IReadOnlyList<ListReference> lists, CancellationToken cancellationToken) =>
        ReadAsync(store, lists, new PinsetParser().Parse, cancellationToken);

    internal static async IAsyncEnumerable<T> ReadAsync<T>(
        IBackupStore store,
        IReadOnlyList<ListReference> lists,
        Func<byte[], T> parse,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (var list in lists)
        {
            var bytes = await TryReadAsync(store, list, cancellationToken) ?? throw CreateError(store, list, null);
            using var items = Split(bytes).Select(parse).GetEnumerator();
            while (true)
            {
                cancellationToken.ThrowIfCancellationRequested();
                try
                {
                    if (!items.MoveNext())
                        break;
                }
                catch (Exception error) when (error is FormatException or InvalidDataException)
                {
                    throw CreateError(store, list, error);
                }

                yield return items.Current;
            }
        }
    }

    /// <summary>Returns the compressed bytes; null if the file is missing or does not match its hash.</summary>
    internal static async Task<byte[]?> TryReadAsync(IBackupStore store, ListReference list, CancellationToken cancellationToken)
    {
        try
        {
            var bytes = new byte[list.Size];
            return (await store.ReadHashedAsync(list.Name, bytes, cancellationToken)).Hash == list.Hash ? bytes : null;
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }

    /// <summary>Decompresses a list and returns its lines.</summary>
    internal static IEnumerable<byte[]> Split(byte[] compressed)
    {
        using var text = new GZipStream(new MemoryStream(compressed), CompressionMode.Decompress);
        var (buffer, splitter) = (new byte[64 << 10], new LineSplitter());
        while (text.Read(buffer) is > 0 and var count)
        {
            foreach (var line in splitter.Split(buffer.AsMemory(0, count)))
                yield return line;
        }

        splitter.Finish();
    }

    internal static byte[] FormatProblem(PinProblem problem) => JsonSerializer.SerializeToUtf8Bytes(
        new UnsavedLine(problem.Cid.ToString(), problem.Kind.ToString().ToLowerInvariant(), problem.Reason),
        BackupJson.Default.UnsavedLine);

    internal static PinProblem ParseProblem(byte[] line)
    {
        try
        {
            var read = JsonSerializer.Deserialize(line, BackupJson.Default.UnsavedLine) ?? throw new FormatException("a line is null");
            var kind = read.Kind switch { "pending" => ProblemKind.Pending, "removed" => ProblemKind.Removed, _ => ProblemKind.Failed };
            return new(Cid.Parse(read.Cid), kind, read.Reason);
        }
        catch (JsonException error)
        {
            throw new FormatException(error.Message, error);
        }
    }

    private static BackupException CreateError(IBackupStore store, ListReference list, Exception? cause) =>
        new($"in {store.Location}, {list.Name} is missing or damaged. Replace it with a good copy, or use another backup", cause);
}
