using System.Formats.Tar;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;
using Cluster.RestClient;
using Cluster.Web;
using Ipld;

namespace Cluster.Ctl.Downloads;

/// <summary>
/// Fetches the content of one <c>get</c>, or what an interrupted run has left of it. An archive is written depth first, so only its last
/// entry and the directories above that can be incomplete. They are completed from the deepest one up, which keeps that true.
/// </summary>
internal sealed class Download(ClusterClient client, Cid cid, string path, StagingFolder staging, ArchiveExtractor extractor)
{
    /// <summary>A peer that responds and breaks off at the same place has no outage, but cannot read the content.</summary>
    private const int MaxFruitlessResponses = 3;

    /// <summary>A smaller download is deleted when it is interrupted, because repeating it is less trouble than a leftover.</summary>
    public long MinKeptBytes { get; init; } = 64 << 20;

    /// <summary>The bytes that could be downloaded in the time of one more request.</summary>
    public long BytesPerRequest { get; init; } = 256 << 10;

    /// <summary>The clock by which the download waits for the end of an outage; null if the first failure ends it.</summary>
    public TimeProvider? Clock { get; init; }

    /// <summary>Receives sentences for the user.</summary>
    public required Func<string, Task> NoteAsync { get; init; }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        extractor.Begin(staging);
        try
        {
            await OutlastOutagesAsync(cancellationToken);
        }
        catch (Exception error) when (error is not InvalidDataException && extractor.Bytes >= MinKeptBytes)
        {
            staging.Keep(extractor.Entries);
            await NoteAsync($"{FormatSavedBytes()} are kept in {staging.Location}. Run the same command to continue, or delete that.");
            throw;
        }

        extractor.Finish();
    }

    // .NET gives errors of the file system a type of their own, the positive number of a Unix error, or a code of Win32.
    public static bool IsLocal(Exception error) =>
        error is UnauthorizedAccessException or PathTooLongException or DirectoryNotFoundException or FileNotFoundException
            or IOException { HResult: > 0 } || (error is IOException && error.HResult >>> 16 == 0x8007);

    /// <summary>A listing replaces the bytes of a name that are not UTF-8, and a path cannot express them.</summary>
    private static bool CanRequest(string name) =>
        name is not ("" or "." or "..") && !name.AsSpan().ContainsAny('/', '\0', '\uFFFD') && !LocalNames.HasRawBytes(name);

    private string FormatSavedBytes() => HumanReadable.Bytes((ulong)extractor.Bytes);

    /// <summary>Repeats the download from where it broke off. A failure before its first byte is reported at once.</summary>
    private async Task OutlastOutagesAsync(CancellationToken cancellationToken)
    {
        var (furthest, fruitless) = (GetProgress(), 0);
        for (Outage? outage = null; ;)
        {
            try
            {
                if (extractor.Entries.Count == 0 || !await TryContinueAsync(isNewRun: outage is null, cancellationToken))
                    await FetchAsync(string.Empty, cancellationToken);
                return;
            }
            catch (Exception error) when (Clock is not null && (outage is not null || GetProgress() != furthest) && MayPass(error))
            {
                if (outage is null || GetProgress() > furthest)
                {
                    (outage, furthest, fruitless) = (new(Clock), GetProgress(), 0);
                    await NoteAsync($"the download broke off after {FormatSavedBytes()}; trying to continue for up to three minutes.");
                }
                else if (error is IOException && ++fruitless >= MaxFruitlessResponses)
                {
                    throw;
                }

                await Task.Delay(outage.GetPause(error as ClusterApiException ?? new(error.Message, error)), Clock, cancellationToken);
            }
        }

        long GetProgress() => extractor.Bytes + extractor.Entries.Count;

        static bool MayPass(Exception error) =>
            error is ClusterApiException failure ? Outage.Explains(failure) : error is IOException && !IsLocal(error);
    }

    private Task FetchAsync(string source, CancellationToken cancellationToken) => client.ReadContentAsync(
        cid, path + source, asTar: true, (archive, token) => extractor.ExtractPartAsync(archive, source, token), cancellationToken);

    private async Task<bool> TryContinueAsync(bool isNewRun, CancellationToken cancellationToken)
    {
        var last = extractor.Entries[^1];
        if (await ListMissingAsync(last, cancellationToken) is not { } missing)
        {
            await NoteAsync("starting again, because the remaining files are too many or cannot be requested by their names.");
            return false;
        }

        if (isNewRun)
            await NoteAsync($"continuing after {FormatSavedBytes()}.");
        if (isNewRun && !await KeptFiles.AreIntactAsync(staging.Root, extractor.Entries, cancellationToken))
        {
            await NoteAsync("starting again, because the files of the interrupted download have changed.");
            return false;
        }

        if (last.Written.Bytes < last.Length)
            await client.ReadContentAsync(cid, path + last.Source, asTar: false, AppendAsync, cancellationToken, last.Written.Bytes);
        foreach (var source in missing)
            await FetchAsync(source, cancellationToken);
        return true;

        Task AppendAsync(Stream rest, CancellationToken token) => extractor.AppendAsync(last, rest, token);
    }

    /// <summary>Returns the entries that were not begun, the deepest first; null if one archive of everything serves better.</summary>
    private async Task<List<string>?> ListMissingAsync(SavedEntry last, CancellationToken cancellationToken)
    {
        var names = last.Source.Split('/');
        if (!names.Skip(1).All(CanRequest))
            return null;
        var missing = new List<string>();
        for (var depth = last.Type == TarEntryType.Directory ? names.Length : names.Length - 1; depth > 0; depth--)
        {
            var directory = string.Join('/', names[..depth]);
            var request = new ListDirectoryRequest { Cid = $"{cid}", Path = path + directory };
            await foreach (var entry in client.CallStreamAsync<ContentEntry>(request, cancellationToken))
            {
                var source = $"{directory}/{entry.Name}";
                if (!extractor.Contains(source))
                    missing.Add(source);
                if (!CanRequest(entry.Name) || missing.Count * BytesPerRequest > extractor.Bytes)
                    return null;
            }
        }

        return missing;
    }
}
