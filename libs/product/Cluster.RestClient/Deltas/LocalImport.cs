using System.Globalization;
using System.Runtime.CompilerServices;
using Cluster.Model;
using Ipld;

namespace Cluster.RestClient;

/// <summary>Builds on the client the DAG that a peer would build for the same request. For one import only.</summary>
internal sealed class LocalImport(DeltaOptions options, BaseProbe? probe = null) : IImportOutput
{
    private readonly List<ImportOutput> _entries = [];

    /// <summary>The parameters of an add that decide its leaves.</summary>
    public static IReadOnlyList<string> LeafParameters { get; } = ["format", "layout", "chunker", "raw-leaves", "cid-version", "hash"];

    /// <summary>The files and directories, with the root at the end.</summary>
    public IReadOnlyList<ImportOutput> Entries => _entries;

    /// <summary>Writes all blocks to a sink, and returns the root.</summary>
    /// <exception cref="FullUploadException">The content or an option is invalid, which the peer reports in its usual way.</exception>
    public async Task<Cid> RunAsync(IBlockSink blocks, CancellationToken cancellationToken)
    {
        try
        {
            return await new Importer(ReadOptions(options.Parameters), blocks, this)
                .RunAsync(ReadPartsAsync(cancellationToken), cancellationToken);
        }
        catch (Exception error) when (error is ImportException or CarException or FormatException or MultihashException or IOException)
        {
            throw new FullUploadException($"the blocks could not be made on this machine ({error.Message})", error);
        }
    }

    ValueTask IImportOutput.WriteAsync(ImportOutput output, CancellationToken cancellationToken)
    {
        if (!options.ListsEntries)
            _entries.Clear();
        _entries.Add(output);
        return ValueTask.CompletedTask;
    }

    private static ImportOptions ReadOptions(GoQuery query) => new()
    {
        Car = query.Get("format") == "car",
        Trickle = query.Get("layout") == "trickle",
        Shape = ImportProfile.Find(query.Get("layout"))?.Shape ?? new(),
        Chunker = query.Get("chunker"),
        RawLeaves = query.Get("raw-leaves") == "true",
        CidVersion = int.Parse(query.Get("cid-version"), CultureInfo.InvariantCulture),
        HashFunction = query.Get("hash"),
        WrapWithDirectory = query.Get("wrap-with-directory") == "true",
        NoCopy = query.Get("nocopy") == "true",
    };

    /// <summary>Opens the parts of the content one after the other.</summary>
    public async IAsyncEnumerable<ImportPart> ReadPartsAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var part in options.ReadParts(cancellationToken))
        {
            var kind = part.ContentType switch
            {
                MultipartUpload.FolderType => ImportPartKind.Directory,
                MultipartUpload.SymlinkType => ImportPartKind.Symlink,
                _ => ImportPartKind.File,
            };
            await using var content = await part.Open(cancellationToken);
            var observed = probe is not null && kind == ImportPartKind.File ? probe.Observe(content) : content;
            yield return new(ImportPath.FromFileName(GoQuery.Escape(part.Name)), kind, observed, part.AbsolutePath)
            {
                Attributes = part.Attributes,
            };
        }
    }
}
