namespace Libp2p.Transfers;

/// <summary>The failure of a transfer whose neighbour is silent or stuck.</summary>
public sealed class TransferException(TransferVerdict verdict, string message) : IOException(message)
{
    /// <summary>Either <see cref="TransferVerdict.Silent"/> or <see cref="TransferVerdict.Stuck"/>.</summary>
    public TransferVerdict Verdict { get; } = verdict;
}
