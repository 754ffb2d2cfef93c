using System.Runtime.CompilerServices;
using Ipld;

namespace Cluster.Connector.Blocks;

/// <summary>The state of one block in a <see cref="DagWalk"/>.</summary>
/// <param name="cid">The block.</param>
/// <param name="links">The links that the walk is to follow.</param>
internal class WalkedBlock(Cid cid, IReadOnlyList<Cid> links)
{
    private int _followed;

    public Cid Cid => cid;

    /// <summary>The links that the walk has yet to follow.</summary>
    public IEnumerable<Cid> NextLinks => links.Skip(_followed);

    public bool TryTakeLink(out Cid link)
    {
        link = _followed < links.Count ? links[_followed++] : default;
        return link.IsDefined;
    }
}

/// <summary>The walk by which the connector hashes, measures and protects DAGs.</summary>
internal static class DagWalk
{
    /// <summary>Walks depth first, and returns each block after all below it, together with its parent.</summary>
    /// <param name="root">The first block.</param>
    /// <param name="openAsync">Begins the visit of a block. It must give a block that it has met before no links.</param>
    /// <param name="cancellationToken">Ends the walk.</param>
    public static IAsyncEnumerable<(T Block, T? Parent)> RunAsync<T>(
        Cid root, Func<Cid, ValueTask<T>> openAsync, CancellationToken cancellationToken)
        where T : WalkedBlock =>
        RunAsync<T>(root, (cid, _) => openAsync(cid), cancellationToken);

    /// <summary>Does the same, and shows each visit the parent of its block, so that it can read the following links ahead.</summary>
    public static async IAsyncEnumerable<(T Block, T? Parent)> RunAsync<T>(
        Cid root, Func<Cid, T?, ValueTask<T>> openAsync, [EnumeratorCancellation] CancellationToken cancellationToken)
        where T : WalkedBlock
    {
        // The stack is explicit, because the author of the content chooses its depth.
        Stack<T> path = new([await openAsync(root, null)]);
        while (path.TryPeek(out var block))
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (block.TryTakeLink(out var link))
                path.Push(await openAsync(link, block));
            else
                yield return (path.Pop(), path.TryPeek(out var parent) ? parent : null);
        }
    }
}
