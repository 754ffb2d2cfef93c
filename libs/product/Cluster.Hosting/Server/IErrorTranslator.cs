using Grpc.Core;

namespace Cluster.Hosting;

/// <summary>
/// Turns the exceptions of a service into gRPC statuses. If the container has one, it applies to every gRPC method, so the methods simply
/// throw.
/// </summary>
public interface IErrorTranslator
{
    /// <summary>Returns the status for an exception that a method has thrown, and logs it if it is unexpected.</summary>
    Status Translate(Exception exception);
}
