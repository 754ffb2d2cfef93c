using Cluster.Hosting.Workers;
using Libp2p.Transfers;

namespace Cluster.Consensus.PeerCalls;

/// <summary>The limit of one call between peers, which is a watch for a transfer and a deadline for any other call.</summary>
internal sealed class CallLimit : IDisposable
{
    private readonly TimeSpan _timeout;
    private readonly Deadline? _deadline;

    public CallLimit(PeerMethod method, TimeProvider timeProvider, CancellationToken cancellationToken)
    {
        _timeout = method.Timeout;
        if (method.IsTransfer)
            Watch = new(null, timeProvider, cancellationToken) { StuckTimeout = method.Timeout };
        else
            _deadline = new(method.Timeout, timeProvider, cancellationToken);
    }

    public TransferWatch? Watch { get; }

    public CancellationToken Token => Watch?.Token ?? _deadline!.Token;

    public bool HasExpired => Watch?.HasFailed ?? _deadline!.HasExpired;

    public void Suspend()
    {
        Watch?.Suspend();
        _deadline?.Suspend();
    }

    public void Restart()
    {
        Watch?.Resume();
        _deadline?.Restart(_timeout);
    }

    public void Dispose()
    {
        Watch?.Dispose();
        _deadline?.Dispose();
    }
}
