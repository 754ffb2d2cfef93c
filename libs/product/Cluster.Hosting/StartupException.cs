namespace Cluster.Hosting;

/// <summary>
/// Thrown when a service cannot start until something is changed: an invalid configuration, a port in use, a locked folder. The process prints
/// <c>error &lt;doing&gt;: &lt;cause&gt;</c> and exits with <see cref="ExitCode"/>, so that the supervisor does not restart it.
/// </summary>
public sealed class StartupException : Exception
{
    /// <summary>The exit code of a start that is not to be repeated (EX_CONFIG of sysexits.h).</summary>
    public const int ExitCode = 78;

    /// <summary>The exit code instead if stored data is damaged (EX_DATAERR). It ends the whole peer, also one that was ready.</summary>
    public const int DamageExitCode = 65;

    /// <summary>Creates the exception.</summary>
    /// <param name="doing">The failed operation, in v1.1.6's wording: <c>creating REST API component</c>.</param>
    /// <param name="cause">The reason.</param>
    /// <param name="innerException">The underlying exception.</param>
    public StartupException(string doing, string cause, Exception? innerException = null)
        : base($"error {doing}: {cause}", innerException)
    {
        Operation = doing;
        Reason = cause;
    }

    /// <summary>The failed operation.</summary>
    public string Operation { get; }

    /// <summary>Why.</summary>
    public string Reason { get; }

    /// <summary>The cause, from which the advice follows.</summary>
    public StartupCause Cause { get; init; }

    /// <summary>Whether the cause is damaged data; see <see cref="DamageExitCode"/>.</summary>
    public bool IsDamage { get; init; }
}
