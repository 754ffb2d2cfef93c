namespace Cluster.Ctl.Commands;

/// <summary>Lets a command return only when the content gateway shows its change, because scripts often check that at once.</summary>
internal static class GatewayCache
{
    /// <summary>The time for which a gateway remembers what a name leads to, and whether a CID is denied.</summary>
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(1);

    public static Task WaitForExpiryAsync(CtlContext context, CancellationToken cancellationToken) =>
        Task.Delay(Ttl, context.Clock, cancellationToken);
}
