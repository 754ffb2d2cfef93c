namespace Cluster.Gateway.Http;

/// <summary>A second API on the listeners of an <see cref="ApiServer"/>, with its own routes and errors, also over HTTP/2.</summary>
public interface IApiExtension
{
    /// <summary>Returns the routes and errors for a request; null if it belongs to the server's own API.</summary>
    (Router Router, ApiErrors Errors)? Find(RequestContext context);
}
