using Cluster.Contracts;
using Cluster.Gateway.Http;
using Google.Api;
using Google.Protobuf;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi;

/// <summary>The JSON routes of methods, made from their HTTP rules. ASP.NET's transcoding does not compile ahead of time.</summary>
internal static class JsonRoutes
{
    /// <summary>Returns the routes. Those with more literal text come first: "pins/{cid}" also matches "pins/x:retry".</summary>
    public static IEnumerable<Route> Create(IEnumerable<ApiMethod> methods, TimeProvider timeProvider) => methods
        .SelectMany(method => GetRules(method).Select(rule => CreateRoute(method, rule, timeProvider)))
        .OrderBy(route => route.Pattern.Count('{'))
        .ThenBy(route => route.Pattern.EndsWith('}'));

    /// <summary>Calls a method, and sends its response or its error as JSON; or the bytes of one field, if that is named.</summary>
    public static async ValueTask InvokeAsync(
        RequestContext context, ApiMethod method, IAsyncStreamReader<IMessage> requests, string bytesField, TimeProvider timeProvider)
    {
        using var responses = new JsonResponseWriter(context, method.Descriptor, bytesField);
        var call = new ApiCallContext(context, method, DateTime.MaxValue, _ => responses.StartAsync()) { Cancellation = context.Aborted };
        try
        {
            await responses.CompleteAsync(method.Invoke(requests, responses, call), timeProvider);
        }
        catch (RpcException error) when (!context.Aborted.IsCancellationRequested)
        {
            await responses.FailAsync(error);
        }
    }

    private static HttpRule[] GetRules(ApiMethod method) =>
        method.Descriptor.GetOptions()?.GetExtension(AnnotationsExtensions.Http) is { } rule
            ? [rule, new HttpRule { Post = ApiJson.GetCallPath(method.Descriptor), Body = "*" }]
            : [];

    private static Route CreateRoute(ApiMethod method, HttpRule rule, TimeProvider timeProvider)
    {
        // Only one of them is set.
        var pattern = rule.Get + rule.Put + rule.Post + rule.Delete + rule.Patch;
        string[] pathFields = [.. pattern.Split('{').Skip(1).Select(part => part.Split('}')[0])];
        return new Route(rule.PatternCase.ToString().ToUpperInvariant(), pattern, method.Permission, context =>
        {
            var requests = new JsonRequestReader(context, method.Descriptor, rule.Body, pathFields);
            return InvokeAsync(context, method, requests, rule.ResponseBody, timeProvider);
        });
    }
}
