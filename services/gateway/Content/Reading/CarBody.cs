using Cluster.Gateway.Content.Holders;
using Ipld;

namespace Cluster.Gateway.Content.Reading;

/// <summary>The blocks of a CAR that a holder is sending. Each is hashed. Not thread-safe.</summary>
/// <remarks>Every failure of the holder, including its silence, is an <see cref="IOException"/>.</remarks>
internal sealed class CarBody(HttpResponseMessage response, TimeProvider timeProvider) : IDisposable
{
    private HolderBody? _body;
    private CarReader? _reader;

    /// <summary>The roots in the header, after the first read.</summary>
    public IReadOnlyList<Cid> Roots => _reader?.Roots ?? [];

    /// <summary>Returns the next block, whose bytes are valid until the next call; null at the end.</summary>
    /// <remarks>The token of the first call cancels all calls.</remarks>
    public async ValueTask<(Cid Cid, ReadOnlyMemory<byte> Data)?> ReadAsync(CancellationToken cancellationToken)
    {
        try
        {
            _body ??= await HolderBody.OpenAsync(response, timeProvider, cancellationToken);
            _reader ??= await CarReader.OpenAsync(_body, false, cancellationToken);
            return await _reader.ReadBlockAsync(cancellationToken);
        }
        catch (Exception error) when (error is CarException or CidFormatException or HttpRequestException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw new IOException(error.Message, error);
        }
    }

    public void Dispose()
    {
        _body?.Dispose();
        response.Dispose();
        _reader?.Dispose();
    }
}
