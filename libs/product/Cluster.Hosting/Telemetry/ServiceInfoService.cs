using Cluster.Contracts.V1;
using Cluster.Hosting.Logging;
using Google.Protobuf;
using Grpc.Core;

namespace Cluster.Hosting.Telemetry;

/// <summary>Returns this process' metrics page and changes its log levels.</summary>
internal sealed class ServiceInfoService(MetricsCollector metrics, LogLevelSwitch levels, ServiceOptions options) : ServiceInfo.ServiceInfoBase
{
    public override Task<MetricsResponse> Metrics(MetricsRequest request, ServerCallContext context) =>
        Task.FromResult(new MetricsResponse { Text = ByteString.CopyFromUtf8(metrics.Print()) });

    public override Task<SetLogLevelsResponse> SetLogLevels(SetLogLevelsRequest request, ServerCallContext context)
    {
        try
        {
            levels.Change(LogLevels.ParseStrictly(request.Levels, options.GoLogLevel));
            return Task.FromResult(new SetLogLevelsResponse());
        }
        catch (FormatException error)
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, error.Message));
        }
    }
}
