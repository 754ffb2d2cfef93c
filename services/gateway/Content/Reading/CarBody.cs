using Cluster.Hosting.Workers;
using Ipld;

namespace Cluster.Gateway.Content.Reading;

/// <summary>The blocks of a CAR that a holder is sending. Each is hashed. Not thread-safe.</summary>
/// <remarks>Every failure of the holder, including its silence, is an <see cref="IOException"/>.</remarks>
internal sealed class CarBody(HttpResponseMessage response, TimeProvider timeProvider) : IDisposable
{
    private CarReader? _reader;

    /// <summary>The roots in the header, after the first read.</summary>
    public IReadOnlyList<Cid> Roots => _reader?.Roots ?? [];

    /// <summary>Returns the next block, whose bytes are valid until the next call; null at the end.</summary>
    public async ValueTask<(Cid Cid, ReadOnlyMemory<byte> Data)?> ReadAsync(CancellationToken cancellationToken)
    {
        using var silence = new Deadline(ContentRelay.SilenceTimeout, timeProvider, cancellationToken);
        try
        {
            _reader ??= await CarReader.OpenAsync(await response.Content.ReadAsStreamAsync(silence.Token), false, silence.Token);
            return await _reader.ReadBlockAsync(silence.Token);
        }
        catch (Exception error) when (error is CarException or CidFormatException or HttpRequestException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw new IOException(error.Message, error);
        }
    }

    public void Dispose()
    {
        response.Dispose();
        _reader?.Dispose();
    }
}
