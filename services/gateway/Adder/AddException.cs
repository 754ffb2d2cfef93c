using System.Collections.ObjectModel;
using Cluster.Contracts;

namespace Cluster.Gateway.Adder;

/// <summary>The reason why files could not be added, as the client receives it.</summary>
public sealed class AddException : Exception, IHasErrorCause
{
    /// <summary>Creates an error with its text.</summary>
    public AddException(string message)
        : base(message)
    {
    }

    /// <summary>Creates an error without a text.</summary>
    public AddException()
    {
    }

    /// <summary>Creates an error with its cause.</summary>
    public AddException(string message, Exception innerException)
        : base(message, innerException)
    {
    }

    /// <summary>Whether the upload itself is at fault, so that sending it again cannot help.</summary>
    public bool IsMistake { get; init; }

    /// <inheritdoc/>
    public ErrorCause Cause { get; init; }

    /// <inheritdoc/>
    public IReadOnlyDictionary<string, string> Facts { get; init; } = ReadOnlyDictionary<string, string>.Empty;
}
