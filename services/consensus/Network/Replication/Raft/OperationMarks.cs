using System.Text;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Ipld;

namespace Cluster.Consensus.RaftReplication;

/// <summary>
/// Carries the properties of operations for which the Raft log has no place. A mark is a <see cref="StateOperationKind.Review"/> of a CID
/// that spells the value, which is the only form that members of 2.5.0 read. A remover applies to the removals that follow its mark, a
/// key to all operations that follow, and <see cref="StateOperation.OnlyRelabels"/> to the next one.
/// </summary>
internal static class OperationMarks
{
    private const string RemoverPrefix = "cluster-micro/remover/";
    private const string KeyPrefix = "cluster-micro/key/";
    private const string Relabel = "cluster-micro/relabel";

    // Marks use the time -1, which no real operation has. The CID cannot identify a mark, because users may pin any CID.
    private static readonly GoTime MarkTime = GoTime.FromUnix(-1);

    /// <summary>Returns the operations with marks. The last marks name nobody, because an entry joins the lists of many callers.</summary>
    public static List<StateOperation> Insert(IReadOnlyList<StateOperation> operations)
    {
        var marked = new List<StateOperation>(operations.Count);
        string? remover = null, keyId = null;
        foreach (var operation in operations)
        {
            if (operation.Pin is null && operation.Remover != remover)
                marked.Add(CreateMark(RemoverPrefix + (remover = operation.Remover)));
            if (operation.KeyId != keyId)
                marked.Add(CreateMark(KeyPrefix + (keyId = operation.KeyId)));
            if (operation.OnlyRelabels)
                marked.Add(CreateMark(Relabel));
            marked.Add(operation);
        }

        if (remover is not null)
            marked.Add(CreateMark(RemoverPrefix));
        if (keyId is not null)
            marked.Add(CreateMark(KeyPrefix));
        return marked;
    }

    /// <summary>Moves the values of the marks into the operations, and drops the marks.</summary>
    public static void Resolve(List<StateOperation> operations)
    {
        string? remover = null, keyId = null, previous = null;
        var count = 0;
        for (var i = 0; i < operations.Count; i++)
        {
            var operation = operations[i];
            var text = ReadMark(operations[i]);
            if (text is null)
            {
                if (previous == Relabel && operation.Kind == StateOperationKind.Strengthen)
                    operation = StateOperation.Relabel(operation.Pin!);
                operations[count++] = operation with { Remover = operation.Pin is null ? remover : null, KeyId = keyId };
            }
            else if (text.StartsWith(RemoverPrefix, StringComparison.Ordinal))
            {
                remover = GetValue(text, RemoverPrefix);
            }
            else if (text.StartsWith(KeyPrefix, StringComparison.Ordinal))
            {
                keyId = GetValue(text, KeyPrefix);
            }

            previous = text;
        }

        operations.RemoveRange(count, operations.Count - count);
    }

    private static string? GetValue(string text, string prefix) => text.Length > prefix.Length ? text[prefix.Length..] : null;

    private static string? ReadMark(StateOperation operation) => operation.Kind == StateOperationKind.Review && operation.Time == MarkTime
        && operation.Cid.Multihash.Digest.StartsWith("cluster-micro/"u8)
            ? Encoding.UTF8.GetString(operation.Cid.Multihash.Digest)
            : null;

    private static StateOperation CreateMark(string text) => StateOperation.Review(
        Cid.FromBytes([0x01, 0x55, .. MultihashSum.Compute(MultihashCode.Identity, Encoding.UTF8.GetBytes(text)).Bytes]), MarkTime);
}
