namespace Cluster.Gateway.Http;

/// <content>Ends a running request when its key is revoked, expires or gets another role.</content>
public sealed partial class RequestContext
{
    /// <summary>Time for the error to reach the client. One that does not read must not keep its request.</summary>
    private static readonly TimeSpan RevocationGrace = TimeSpan.FromSeconds(2);

    private CancellationTokenRegistration _revocation;
    private ITimer? _eviction;

    /// <summary>Cancelled when the access of the request ends.</summary>
    internal CancellationToken AccessEnded { get; private set; }

    /// <summary>Aborts the request when the token is cancelled, which is all that most protocols can do.</summary>
    internal void AbortWhenAccessEnds(CancellationToken accessEnded)
    {
        AccessEnded = accessEnded;
        _revocation = accessEnded.UnsafeRegister(static state => ((RequestContext)state!).Abort(), this);
    }

    /// <summary>Cancels the handler instead, so that it can send an error. Call <see cref="IgnoreRevocation"/> when it has ended.</summary>
    internal void CancelWhenAccessEnds(CancellationTokenSource handler)
    {
        IgnoreRevocation();
        var lease = Lease;
        _revocation = AccessEnded.UnsafeRegister(
            state =>
            {
                _eviction = Time.CreateTimer(_ => lease.Evict(), null, RevocationGrace, Timeout.InfiniteTimeSpan);
                _ = handler.CancelAsync();
            },
            null);
    }

    /// <summary>Lets the request finish even if its access ends.</summary>
    internal void IgnoreRevocation() => _revocation.Dispose();

    private void EndRevocation()
    {
        _eviction?.Dispose();
        (_eviction, AccessEnded) = (null, default);
    }
}
