using Cluster.Model;
using Ipld;

namespace Cluster.RestClient;

/// <summary>
/// Finds out why content shares no block with its base. A pin does not record the options of its add, so the start of the first files is
/// kept, and is cut again with the usual values of each option until its blocks match. Not thread-safe.
/// </summary>
internal sealed class BaseProbe(KnownBlockSet known, GoQuery parameters)
{
    // No usual chunker makes a larger block.
    private const int MaxBytesPerFile = 1 << 20;
    private const int MaxBytes = 4 << 20;
    private const int MaxFiles = 32;
    private const string DefaultChunker = "size-262144";
    private const string DefaultHash = "sha2-256";

    private readonly List<MemoryStream> _samples = [];

    /// <summary>Returns a stream that reads a file, and keeps its start if there is room.</summary>
    public Stream Observe(Stream file)
    {
        if (_samples.Count >= MaxFiles || _samples.Sum(static sample => sample.Length) >= MaxBytes)
            return file;
        _samples.Add(new());
        return new SamplingStream(file, _samples[^1]);
    }

    /// <summary>Returns the options of the base that differ from the given ones, as on the command line; null if none were found.</summary>
    public async Task<string?> FindDifferenceAsync(Cid root, CancellationToken cancellationToken)
    {
        var given = new ImportOptions
        {
            Trickle = parameters.Get("layout") == "trickle",
            Chunker = parameters.Get("chunker") is { Length: > 0 } chunker ? chunker : DefaultChunker,
            RawLeaves = parameters.Get("raw-leaves") == "true",
            HashFunction = parameters.Get("hash") is { Length: > 0 } hash ? hash.ToLowerInvariant() : DefaultHash,
            CidVersion = 1,
        };

        // Small files have the same blocks with every chunker, so another value counts only if more bytes match.
        var (best, mostBytes) = (given, await CountKnownBytesAsync(given, cancellationToken));
        foreach (var candidate in ListCandidates(given, root))
        {
            if (await CountKnownBytesAsync(candidate, cancellationToken) is var bytes && bytes > mostBytes)
                (best, mostBytes) = (candidate, bytes);
        }

        return best == given ? null : Describe(best, given, root);
    }

    /// <summary>The root shows the hash function. The version of a CID does not change its fingerprint.</summary>
    private static IEnumerable<ImportOptions> ListCandidates(ImportOptions given, Cid root) =>
        from chunker in new[] { given.Chunker, DefaultChunker, "size-1048576", "rabin", "buzhash" }.Distinct()
        from isRaw in new[] { given.RawLeaves, !given.RawLeaves }
        from isTrickle in isRaw ? new[] { given.Trickle } : [given.Trickle, !given.Trickle]
        select given with
        {
            Chunker = chunker,
            RawLeaves = isRaw,
            Trickle = isTrickle,
            HashFunction = MultihashCode.NameOf(root.Multihash.Code),
        };

    private static string Describe(ImportOptions found, ImportOptions given, Cid root)
    {
        if (found is { RawLeaves: true, HashFunction: DefaultHash } && root.Version == 1 && found.Chunker != given.Chunker
            && ImportProfile.All.FirstOrDefault(each => each.CidVersion == 1 && each.Chunker == found.Chunker) is { } profile)
        {
            return $"--profile {profile.Name}";
        }

        string?[] options =
        [
            found.HashFunction != given.HashFunction ? $"--hash {found.HashFunction}" : null,
            found.RawLeaves == given.RawLeaves ? null
                : !found.RawLeaves ? "--cid-version 0 and no --raw-leaves"
                : root.Version == 1 ? "--cid-version 1"
                : "--raw-leaves",
            found.Chunker != given.Chunker ? $"--chunker {found.Chunker}" : null,
            found.Trickle != given.Trickle ? $"--layout {(found.Trickle ? "trickle" : "balanced")}" : null,
        ];
        return string.Join(", ", options.OfType<string>());
    }

    private async Task<long> CountKnownBytesAsync(ImportOptions options, CancellationToken cancellationToken)
    {
        var counter = new KnownBytesCounter(known);
        try
        {
            foreach (var sample in _samples.Where(static sample => sample.Length > 0))
            {
                using var content = new MemoryStream(sample.GetBuffer(), 0, (int)sample.Length, writable: false);
                ImportPart[] parts = [new("/sample", ImportPartKind.File, content)];
                await new Importer(options, counter, counter).RunAsync(parts.ToAsyncEnumerable(), cancellationToken);
            }
        }
        catch (Exception error) when (error is ImportException { Kind: ImportErrorKind.InvalidOption } or MultihashException)
        {
            // The base has a hash function that cannot be computed here, so no option would make blocks match.
            return 0;
        }

        return counter.Bytes;
    }

    private sealed class KnownBytesCounter(KnownBlockSet known) : IBlockSink, IImportOutput
    {
        public long Bytes { get; private set; }

        public ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken)
        {
            Bytes += known.Contains(block.Cid) ? block.Data.Length : 0;
            return ValueTask.CompletedTask;
        }

        public ValueTask WriteAsync(ImportOutput output, CancellationToken cancellationToken) => ValueTask.CompletedTask;
    }

    private sealed class SamplingStream(Stream file, MemoryStream sample) : ObservingStream(file)
    {
        protected override void OnRead(ReadOnlySpan<byte> data) =>
            sample.Write(data[..Math.Min(data.Length, MaxBytesPerFile - (int)sample.Length)]);
    }
}
