using Cluster.Hosting;

namespace Cluster.Consensus;

/// <summary>Gives every gRPC method of this service the statuses of <see cref="GrpcErrors.StatusOf"/>.</summary>
internal sealed class ErrorTranslator(ILogger logger) : IErrorTranslator
{
    public Grpc.Core.Status Translate(Exception exception) => GrpcErrors.StatusOf(exception, logger);
}
