namespace Cluster.RestClient;

/// <summary>
/// Decides where a request of an upload ends. Proxies limit the time of a request, Traefik to a minute by default, and a request that is
/// cut off is lost as a whole. No I/O. Not thread-safe.
/// </summary>
/// <param name="contentBytes">The size of the upload.</param>
/// <param name="untimedBytes">The most bytes of a request that cannot end early, until the speed of the link is known.</param>
internal sealed class RequestSizer(long contentBytes, double untimedBytes = double.PositiveInfinity)
{
    /// <summary>It leaves time for the bytes that are still in the buffers of the connection.</summary>
    public static readonly TimeSpan TargetDuration = TimeSpan.FromSeconds(20);

    private const long MinBytes = 256 << 10;

    // A sender may have only so many pieces, so a slow link alone must not cut an upload into more than this.
    private const int MaxTimedPieces = 1024;

    private static readonly TimeSpan QuickDuration = TimeSpan.FromSeconds(1);

    /// <summary>The size that failures have left.</summary>
    private double _ceiling = double.PositiveInfinity;

    /// <summary>The size that the last slow request has reached in its time.</summary>
    private double _timely = untimedBytes;

    /// <summary>Returns whether a request that is being sent should take no further block.</summary>
    public bool IsFull(long bytes, TimeSpan elapsed) =>
        bytes >= _ceiling || (elapsed >= TargetDuration && bytes >= contentBytes / MaxTimedPieces);

    /// <summary>Returns whether some bytes are likely to pass in a request that cannot end early.</summary>
    public bool Fits(long bytes) => bytes <= Math.Min(_ceiling, Math.Max(_timely, MinBytes));

    /// <summary>Lets the size grow again, because a failure may have had another cause than a limit.</summary>
    public void Succeed(long bytes, TimeSpan elapsed)
    {
        _ceiling *= elapsed < QuickDuration ? 2 : 1.1;
        _timely = elapsed < TargetDuration ? double.PositiveInfinity : bytes * (TargetDuration / elapsed);
    }

    /// <summary>Makes the repetition of a request smaller.</summary>
    /// <param name="bytes">The bytes that it had sent; 0 if it never reached a server.</param>
    public void Fail(long bytes)
    {
        if (bytes > 0)
            _ceiling = Math.Max(MinBytes, Math.Min(_ceiling, bytes) / 2);
    }
}
