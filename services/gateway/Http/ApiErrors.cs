using System.Buffers;
using Cluster.Contracts;

namespace Cluster.Gateway.Http;

/// <summary>The errors of one API. <see cref="ApiServer"/> applies them to all handlers that fail before their response begins.</summary>
public abstract class ApiErrors
{
    /// <summary>Returns the response to an exception; null if it is unexpected, which the server logs and answers with 500.</summary>
    public abstract (int Status, string Message)? Map(Exception exception);

    /// <summary>Writes the JSON object of an error, also of the server's own (401, 404, 500).</summary>
    public abstract void Write(IBufferWriter<byte> output, int status, string message);

    /// <summary>Writes the JSON object of an error with its cause, if the API has a place for that.</summary>
    public virtual void Write(IBufferWriter<byte> output, int status, string message, ErrorCause cause) => Write(output, status, message);

    /// <summary>Returns the HTTP status under which the clients of a request understand an error.</summary>
    public virtual int ChooseStatus(RequestContext context, int status) => status;

    /// <summary>Sets an error as headers of a response without a body, if the protocol requires that.</summary>
    public virtual bool TrySendAsHeaders(RequestContext context, int status, string message) => false;

    /// <summary>Sends a result of <see cref="Map"/>.</summary>
    public virtual ValueTask SendAsync(RequestContext context, int status, string message) => context.SendErrorAsync(status, message);
}
