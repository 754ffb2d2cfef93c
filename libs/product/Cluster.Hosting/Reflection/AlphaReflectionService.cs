using Grpc.Core;
using Grpc.Reflection.V1;

namespace Cluster.Hosting.Reflection;

/// <summary>Server reflection under its earlier name, <c>v1alpha</c>.</summary>
public sealed class AlphaReflectionService(DescriptorCatalog catalog) : Contracts.ReflectionAlpha.ServerReflection.ServerReflectionBase
{
    /// <inheritdoc/>
    public override Task ServerReflectionInfo(
        IAsyncStreamReader<ServerReflectionRequest> requestStream, IServerStreamWriter<ServerReflectionResponse> responseStream,
        ServerCallContext context) => new ReflectionService(catalog).ServerReflectionInfo(requestStream, responseStream, context);
}
