namespace Libp2p.Transfers;

/// <summary>The judgement of a <see cref="TransferWatch"/>.</summary>
public enum TransferVerdict
{
    /// <summary>The transfer has moved recently, or does not wait for its neighbour.</summary>
    Moving,

    /// <summary>The transfer has not moved for ten seconds. The caller may try something else, and otherwise waits.</summary>
    Slow,

    /// <summary>The neighbour has sent nothing at all for ten seconds, in spite of probes. The transfer has failed.</summary>
    Silent,

    /// <summary>The neighbour answers, but the transfer has not moved for two minutes. It has failed.</summary>
    Stuck,
}
