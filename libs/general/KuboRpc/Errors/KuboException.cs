using System.Net;

namespace KuboRpc;

/// <summary>Thrown when a call to the IPFS daemon fails. The message is that of v1.1.6.</summary>
public abstract class KuboException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>
    /// Whether the IPFS daemon is stopping, restarting or unreachable, or does not accept this client. Such an error says nothing about the request, which may succeed
    /// as soon as the IPFS daemon is back.
    /// </summary>
    public virtual bool IsDaemonAway => Cause == KuboErrorCause.ShuttingDown;

    /// <summary>Whether the IPFS daemon has reported an error that a disk which rejects writes can cause, other than a full one.</summary>
    public bool MayBeWriteError => this is KuboResponseException or InvalidKuboResponseException or BlockWriteException
        && !IsDaemonAway && Cause is KuboErrorCause.Other or KuboErrorCause.ReadOnly or KuboErrorCause.OutOfResources;

    /// <summary>The cause of the error.</summary>
    public KuboErrorCause Cause { get; protected init; }
}

/// <summary>Thrown when the IPFS daemon responds with another status than 200.</summary>
public sealed class KuboResponseException : KuboException
{
    internal KuboResponseException(string target, HttpStatusCode status, string? daemonMessage, string body)
        : base(
            daemonMessage != null
                ? $"IPFS error ({target}). Code: {(int)status}. Message: {daemonMessage}"
                : $"IPFS request failed (is it running?) ({target}). Code {(int)status}: {body}")
    {
        Status = status;
        DaemonMessage = daemonMessage;

        // A body that is not JSON may come from a proxy, so it says nothing about pins or paths.
        var cause = KuboErrorClassifier.Classify(daemonMessage ?? body);
        Cause = daemonMessage != null || cause == KuboErrorCause.DiskFull ? cause : KuboErrorCause.Other;
    }

    /// <summary>The header <c>Server</c> of the response; empty if it has none.</summary>
    public string Server { get; init; } = "";

    /// <summary>The HTTP status.</summary>
    public HttpStatusCode Status { get; }

    /// <inheritdoc/>
    public override bool IsDaemonAway =>
        Status is HttpStatusCode.BadGateway or HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout
            or HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden
        || base.IsDaemonAway;

    /// <summary>The <c>Message</c> of the JSON response, empty if it has none; null if the response is not a JSON object.</summary>
    public string? DaemonMessage { get; }

    /// <summary>Whether the IPFS daemon does not support the command.</summary>
    public bool IsUnknownCommand => Status == HttpStatusCode.NotFound;
}

/// <summary>Thrown when there was no HTTP response: connection refused, reset, not HTTP, or endless redirects.</summary>
public sealed class KuboUnreachableException(string message, Exception? inner = null) : KuboException(message, inner)
{
    /// <inheritdoc/>
    public override bool IsDaemonAway => true;
}

/// <summary>Thrown when a response with status 200 was truncated, ended with an error, or has unexpected content.</summary>
public sealed class InvalidKuboResponseException : KuboException
{
    /// <summary>Message of a response that ends within a JSON value.</summary>
    internal const string Truncated = "unexpected EOF";

    /// <summary>Creates the exception. The message may be, or quote, an error of the IPFS daemon.</summary>
    public InvalidKuboResponseException(string message, Exception? inner = null)
        : base(message, inner) => Cause = KuboErrorClassifier.Classify(message);

    /// <inheritdoc/>
    public override bool IsDaemonAway => InnerException is IOException or HttpRequestException || Message == Truncated || base.IsDaemonAway;
}

/// <summary>A call ended at its limit, or a pin made no progress for too long.</summary>
public sealed class KuboTimeoutException : KuboException
{
    /// <summary>Creates the exception.</summary>
    public KuboTimeoutException(string message, KuboErrorCause cause = KuboErrorCause.Other)
        : base(message) => Cause = cause;
}

/// <summary>A content path that cannot be resolved: <c>invalid path "...": ...</c>.</summary>
public sealed class ContentPathException(string path, string why) : KuboException($"invalid path \"{path}\": {why}");

/// <summary>Thrown when the IPFS daemon's configuration lacks a key.</summary>
public sealed class ConfigKeyException(string message) : KuboException(message);

/// <summary>Thrown when content is not fetched because the repository of the IPFS daemon has no room for it.</summary>
public sealed class NoRoomException : KuboException
{
    /// <summary>Creates the exception from the missing bytes of the content and the free bytes of the repository.</summary>
    public NoRoomException(ulong needed, ulong room)
        : base($"no space left: the content needs {needed} more bytes, and {room} are free. "
            + "Free space or raise Datastore.StorageMax of the IPFS daemon") => Cause = KuboErrorCause.NoRoom;

    /// <summary>Creates the exception from the error with which the IPFS daemon fails to write.</summary>
    public NoRoomException(string storeError)
        : base($"the IPFS daemon cannot store anything: {storeError}") => Cause = KuboErrorCause.NoRoom;
}

/// <summary>Thrown when an <see cref="IImportBypass"/> cannot store a block.</summary>
public sealed class BlockWriteException : KuboException
{
    /// <summary>Creates the exception, with the cause that the same failure would have in the IPFS daemon.</summary>
    public BlockWriteException(string message, KuboErrorCause cause = KuboErrorCause.Other, Exception? inner = null)
        : base(message, inner) => Cause = cause;
}

/// <summary>Thrown when a pin that may only join a batch needs a request of its own.</summary>
public sealed class NotBatchedException() : KuboException("the pin needs a request of its own");

/// <summary>Unpinning is switched off by <c>unpin_disable</c>.</summary>
public sealed class UnpinDisabledException() : KuboException("ipfs unpinning is disallowed by configuration on this peer");
