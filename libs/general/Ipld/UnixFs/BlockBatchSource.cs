namespace Ipld;

/// <summary>Begins to fetch some blocks together, and returns one task for each, in their order.</summary>
public delegate IReadOnlyList<Task<byte[]>> BlockBatchSource(IReadOnlyList<Cid> cids, CancellationToken cancellationToken);
