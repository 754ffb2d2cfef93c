using System.Collections.ObjectModel;

namespace Cluster.Contracts;

/// <summary>An exception that carries its cause beside its message.</summary>
public interface IHasErrorCause
{
    /// <summary>The cause, by which code decides on statuses, exit codes and advice.</summary>
    ErrorCause Cause { get; }

    /// <summary>The facts of the error, such as the name of a site, from which a client can build its own message.</summary>
    IReadOnlyDictionary<string, string> Facts => ReadOnlyDictionary<string, string>.Empty;
}
