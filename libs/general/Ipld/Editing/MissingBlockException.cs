namespace Ipld;

/// <summary>Tells that a <see cref="BlockBatchSource"/> has found no sound copy of a block.</summary>
public sealed class MissingBlockException(Cid block, string message) : IOException(message)
{
    /// <summary>The CID of the block.</summary>
    public Cid Block => block;
}
