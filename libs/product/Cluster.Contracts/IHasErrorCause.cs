namespace Cluster.Contracts;

/// <summary>An exception that carries its cause beside its message.</summary>
public interface IHasErrorCause
{
    /// <summary>The cause, by which code decides on statuses, exit codes and advice.</summary>
    ErrorCause Cause { get; }
}
