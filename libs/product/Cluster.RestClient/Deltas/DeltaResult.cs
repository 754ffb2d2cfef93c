using Cluster.Model;

namespace Cluster.RestClient;

/// <summary>The result of an upload that has left out known blocks.</summary>
/// <param name="Entries">The objects that an ordinary add would have returned, with the root at the end.</param>
/// <param name="SentBytes">The bytes of the blocks that were sent.</param>
/// <param name="TotalBytes">The bytes of all distinct blocks.</param>
public sealed record DeltaResult(IEnumerable<AddedOutput> Entries, long SentBytes, long TotalBytes);
