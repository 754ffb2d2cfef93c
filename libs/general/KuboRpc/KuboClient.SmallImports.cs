using Ipld;
using KuboRpc.Blocks;

namespace KuboRpc;

public sealed partial class KuboClient
{
    private readonly ImportedPins _importedPins;

    /// <summary>Stores and pins the blocks of several imports with one <c>dag/import</c>, over a pooled connection.</summary>
    /// <returns>For each import, the reason why one of its pins has failed, or null if it has succeeded.</returns>
    /// <exception cref="KuboException">The request has failed as a whole. Any of the pins may exist nevertheless.</exception>
    public async Task<IReadOnlyList<KuboException?>> ImportAtOnceAsync(
        IReadOnlyList<KuboImport> imports, CancellationToken cancellationToken)
    {
        Cid[] pins = [.. imports.SelectMany(static import => import.Pins).Distinct()];
        KuboBlock[] blocks = [.. imports.SelectMany(static import => import.Blocks)];
        var notes = imports.SelectMany(static import => import.StatedSizes)
            .Select(pin => _importedPins.Expect(pin.Root, pin.Size))
            .ToList();
        var report = await PostCarAsync(pins, blocks, cancellationToken);
        report.ThrowUnlessStored(blocks.Length);
        if (report.Roots != pins.Length || report.PinErrors.Keys.Any(failed => !pins.Any(pin => pin.ToV1() == failed)))
            throw new InvalidKuboResponseException("the IPFS daemon has reported other roots than those of the import");
        foreach (var note in notes.Where(note => FindError(note.Cid) is null))
            note.Confirm();
        return [.. imports.Select(import => import.Pins.Select(FindError).FirstOrDefault(static error => error is not null))];

        KuboException? FindError(Cid pin) => report.PinErrors.GetValueOrDefault(pin.ToV1());
    }

    /// <summary>
    /// Returns the stated size of a CID if <see cref="ImportAtOnceAsync"/> has pinned it a moment ago, and this client has not removed the
    /// pin since. Returns null otherwise, and for every later call, so that the IPFS daemon must be asked.
    /// </summary>
    public ulong? TakeImportedPin(Cid cid) => _importedPins.Take(cid);

    private async Task<ImportReport> PostCarAsync(Cid[] roots, KuboBlock[] blocks, CancellationToken cancellationToken)
    {
        using var car = new CarUploadContent(async writer =>
        {
            await writer.BeginFileAsync(roots);
            foreach (var block in blocks)
                await writer.WriteBlockAsync(block);
        });

        // A body of known length is written with few system calls, and can be sent again if the pooled connection was closed.
        var body = await car.ReadAsByteArrayAsync(cancellationToken);
        using var limit = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var response = await _transport.PostAsync(
            $"{ImportTarget}true&stats=true",
            () => new ByteArrayContent(body) { Headers = { ContentType = car.Headers.ContentType } },
            limit);
        return await ImportReport.ReadAsync(response);
    }
}
