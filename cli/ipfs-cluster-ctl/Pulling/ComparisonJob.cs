using Cluster.Contracts.Api.V1;

namespace Cluster.Ctl.Pulling;

/// <summary>Finds out whether a local file of the right length has the bytes of a stored one, from outlines alone.</summary>
internal sealed class ComparisonJob(CopyEntry entry, string path, Action<string> onFailure) : FileJob(entry.Remote!)
{
    protected override bool TryLocally(FilePart part)
    {
        var matches = part.Matches(path);
        IsEnded = matches == false;
        return matches is not null;
    }

    protected override void Take(long offset, ReadOnlyMemory<byte> data, ContentNode node)
    {
        if (node.OmittedBytes == 0)
            return;
        var local = new byte[node.OmittedBytes];
        IsEnded = !LocalFiles.TryRead(path, offset, local)
            || ContentDigest.Compute(local) != ContentDigest.FromSha256(node.OmittedSha256.Span);
    }

    protected override void Finish() => entry.HasSameContent = true;

    protected override void Fail(string reason) => onFailure(reason);
}
