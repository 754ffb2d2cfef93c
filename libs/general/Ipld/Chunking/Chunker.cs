namespace Ipld;

/// <summary>Cuts a stream into the pieces that become the leaves of a file's DAG.</summary>
/// <remarks>
/// Where the cuts fall depends on the content only, never on how the stream hands it out. Memory: one piece, at most
/// <see cref="MaxChunkSize"/>, and a read buffer.
/// </remarks>
public abstract class Chunker : IDisposable
{
    /// <summary>Default chunk size in bytes.</summary>
    public const int DefaultChunkSize = 256 * 1024;

    /// <summary>Largest block of IPFS in bytes.</summary>
    public const int MaxBlockSize = 2 * 1024 * 1024;

    /// <summary>Largest piece in bytes: a block less the room for its framing.</summary>
    public const int MaxChunkSize = MaxBlockSize - 256;

    /// <summary>The current piece; valid until the next call of <see cref="MoveNextAsync"/> and until disposal.</summary>
    public ReadOnlyMemory<byte> Current { get; protected set; }

    /// <summary>Reads on to the next piece; false at the end.</summary>
    /// <exception cref="ImportException">A piece became larger than a block may be.</exception>
    public abstract ValueTask<bool> MoveNextAsync(CancellationToken cancellationToken);

    /// <summary>
    /// Takes the buffer of <see cref="Current"/> out of the chunker, which then uses another one. Around the piece it has room for <see cref="LeafFrame"/>.
    /// </summary>
    /// <returns>The buffer, from <see cref="PieceBuffers"/>, and the start of the piece; null if the piece is in memory that the chunker needs.</returns>
    internal virtual (byte[] Buffer, int Start)? TakeCurrent() => null;

    /// <summary>Creates the chunker of a specification: <c>size-N</c>, <c>rabin…</c>, <c>buzhash</c>, <c>default</c>.</summary>
    /// <param name="specification">The specification; empty for the default.</param>
    /// <param name="source">The content; read to its end, not closed.</param>
    /// <exception cref="ImportException">The specification is invalid; the message is that of boxo.</exception>
    public static Chunker Create(string specification, Stream source) => ChunkerSpecification.Parse(specification)(source);

    /// <inheritdoc/>
    public void Dispose()
    {
        Dispose(disposing: true);
        GC.SuppressFinalize(this);
    }

    /// <summary>Returns buffers.</summary>
    protected abstract void Dispose(bool disposing);

    /// <summary>Reads until the buffer is full or the stream ends; returns how much was read.</summary>
    protected static async ValueTask<int> FillAsync(Stream source, Memory<byte> buffer, CancellationToken cancellationToken)
    {
        var filled = 0;
        while (filled < buffer.Length)
        {
            var read = await source.ReadAsync(buffer[filled..], cancellationToken).ConfigureAwait(false);
            if (read == 0)
            {
                break;
            }

            filled += read;
        }

        return filled;
    }
}

/// <summary>Thrown when an import fails; the message is v1.1.6's text for the trailer or the response.</summary>
public sealed class ImportException : Exception
{
    /// <summary>With the message.</summary>
    public ImportException(string message)
        : base(message)
    {
    }

    /// <summary>Without a message.</summary>
    public ImportException()
    {
    }

    /// <summary>With an inner cause.</summary>
    public ImportException(string message, Exception innerException)
        : base(message, innerException)
    {
    }

    /// <summary>What the error is about.</summary>
    public ImportErrorKind Kind { get; init; }

    internal static ImportException InvalidOption(string message) => new(message) { Kind = ImportErrorKind.InvalidOption };
}
