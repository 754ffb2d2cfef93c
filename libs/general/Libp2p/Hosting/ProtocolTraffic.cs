namespace Libp2p;

/// <summary>Bytes that streams of one protocol carried, from the host's start.</summary>
public sealed class ProtocolTraffic
{
    private long _received;
    private long _sent;

    internal ProtocolTraffic(string protocol) => Protocol = protocol;

    /// <summary>The protocol; empty for streams that are still being negotiated.</summary>
    public string Protocol { get; }

    /// <summary>Bytes received.</summary>
    public long Received => Volatile.Read(ref _received);

    /// <summary>Bytes sent.</summary>
    public long Sent => Volatile.Read(ref _sent);

    internal void AddReceived(long bytes) => Interlocked.Add(ref _received, bytes);

    internal void AddSent(long bytes) => Interlocked.Add(ref _sent, bytes);
}
