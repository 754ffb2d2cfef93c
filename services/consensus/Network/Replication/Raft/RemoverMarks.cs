using System.Text;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Ipld;

namespace Cluster.Consensus.RaftReplication;

/// <summary>
/// Carries <see cref="StateOperation.Remover"/> in the Raft log. A mark names the user of the removals that follow it. It is a
/// <see cref="StateOperationKind.Settle"/> of a CID that spells the name, so that members of earlier releases apply it without effect.
/// </summary>
internal static class RemoverMarks
{
    // Any CID can be pinned and settled, but not at this time.
    private static readonly GoTime MarkTime = GoTime.FromUnix(-1);

    /// <summary>Returns the operations with marks. The last mark names nobody, because an entry joins the lists of many callers.</summary>
    public static List<StateOperation> Insert(IReadOnlyList<StateOperation> operations)
    {
        var marked = new List<StateOperation>(operations.Count);
        string? current = null;
        foreach (var operation in operations)
        {
            if (operation.Pin is null && operation.Remover != current)
                marked.Add(CreateMark(current = operation.Remover));
            marked.Add(operation);
        }

        if (current is not null)
            marked.Add(CreateMark(null));
        return marked;
    }

    /// <summary>Moves the names of the marks into the operations, and drops the marks.</summary>
    public static void Resolve(List<StateOperation> operations)
    {
        string? current = null;
        for (var i = 0; i < operations.Count; i++)
        {
            var operation = operations[i];
            if (IsMark(operation))
                current = operation.Cid.Multihash.Digest[Prefix.Length..] is { Length: > 0 } name ? Encoding.UTF8.GetString(name) : null;
            else if (operation.Pin is null && current is not null)
                operations[i] = operation with { Remover = current };
        }

        operations.RemoveAll(IsMark);
    }

    private static ReadOnlySpan<byte> Prefix => "cluster-micro/remover/"u8;

    private static bool IsMark(StateOperation operation) =>
        operation.Kind == StateOperationKind.Settle && operation.Time == MarkTime && operation.Cid.Multihash.Digest.StartsWith(Prefix);

    private static StateOperation CreateMark(string? name)
    {
        var text = MultihashSum.Compute(MultihashCode.Identity, [.. Prefix, .. Encoding.UTF8.GetBytes(name ?? string.Empty)]);
        return StateOperation.Settle(Cid.FromBytes([0x01, 0x55, .. text.Bytes]), MarkTime);
    }
}
