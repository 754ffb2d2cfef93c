namespace Libp2p.Simulation;

/// <summary>Conditions of a link in a simulated network.</summary>
public sealed record LinkConditions
{
    /// <summary>Time that bytes are on their way.</summary>
    public TimeSpan Delay { get; init; }

    /// <summary>Random addition to the delay, up to this much. Order is kept, as TCP does.</summary>
    public TimeSpan Jitter { get; init; }

    /// <summary>Probability, 0 to 1, that a write is lost and repeated after <see cref="Retransmission"/>.</summary>
    public double Loss { get; init; }

    /// <summary>Delay before a lost write is repeated.</summary>
    public TimeSpan Retransmission { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>Rate of each direction of each connection; 0 for no limit. Writes wait while more than <see cref="BufferBytes"/> are unsent.</summary>
    public long BytesPerSecond { get; init; }

    /// <summary>Bytes that wait in front of a link with a rate, as in the buffers of a socket and a router.</summary>
    public int BufferBytes { get; init; } = 32 * 1024;

    /// <summary>No delay, no loss.</summary>
    public static LinkConditions Perfect { get; } = new();
}
