using System.Buffers;
using Ipld;

namespace KuboRpc;

/// <summary>The requests of <see cref="KuboClient"/> that look blocks up and import them, so that a simulation can answer them.</summary>
public interface IKuboImporter
{
    /// <inheritdoc cref="KuboClient.LacksImport"/>
    bool LacksImport { get; }

    /// <inheritdoc cref="KuboClient.FindMissingBlocksAsync"/>
    Task<HashSet<Cid>> FindMissingBlocksAsync(IEnumerable<Cid> blocks, CancellationToken cancellationToken);

    /// <inheritdoc cref="KuboClient.InspectLocalBlockAsync"/>
    Task<LocalBlockState> InspectLocalBlockAsync(Cid cid, ArrayBufferWriter<byte> buffer, CancellationToken cancellationToken);

    /// <inheritdoc cref="KuboClient.PutBlockAsync"/>
    Task PutBlockAsync(KuboBlock block, CancellationToken cancellationToken);

    /// <inheritdoc cref="KuboClient.StoreBlocksAsync"/>
    IAsyncEnumerable<long> StoreBlocksAsync(
        IAsyncEnumerable<KuboBlock> blocks, PinSelector selectPins, IImportPacer pacer, IImportBypass? bypass,
        CancellationToken cancellationToken);

    /// <inheritdoc cref="KuboClient.ImportAtOnceAsync"/>
    Task<IReadOnlyList<KuboException?>> ImportAtOnceAsync(IReadOnlyList<KuboImport> imports, CancellationToken cancellationToken);
}
