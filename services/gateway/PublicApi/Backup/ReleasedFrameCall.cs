using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Http;
using Cluster.Hosting.PublicApi;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi.Backup;

/// <summary>Adapts a call to the <see cref="ApiFrames"/> that the clients of 2.1.0 use.</summary>
internal sealed class ReleasedFrameCall(RequestContext context, ApiMethod method) : ConnectCall(context, method)
{
    protected override string ContentType => ApiFrames.ContentType;

    protected override byte KeepAliveFlag => ApiFrames.KeepAlive;

    public static bool Applies(RequestContext context, ApiMethod method) =>
        method.Descriptor.Service == BackupService.Descriptor && context.RequestHeaders.ContentType == ApiFrames.ContentType;

    public static async ValueTask InvokeAsync(RequestContext context, ApiMethod method, TimeProvider timeProvider)
    {
        using var call = new ReleasedFrameCall(context, method);
        await call.RunAsync(timeProvider);
    }

    protected override async Task EndAsync(RpcException? error)
    {
        using var json = new JsonResponseWriter(Context, Method.Descriptor, bytesField: "");
        if (error is null)
            await SendAsync(ApiFrames.End, static _ => { }, Context.Aborted);
        else if (Context.HasStarted)
            await SendAsync(ApiFrames.End, frame => PublicApiErrors.Write(frame, ApiStatus.ToHttp(error), error), Context.Aborted);
        else
            await json.FailAsync(error);
    }
}
