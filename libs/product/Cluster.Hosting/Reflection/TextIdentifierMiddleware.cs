using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Hosting.Reflection;

/// <summary>Converts the messages of calls that select <see cref="TextIdentifiers"/>, so that no handler knows of that form.</summary>
internal static class TextIdentifierMiddleware
{
    public static Task InvokeAsync(HttpContext http, RequestDelegate next)
    {
        if (http.Request.Headers[TextIdentifiers.Header] == TextIdentifiers.HeaderValue
            && http.Request.Path.Value?.Split('/') is ["", var service, var name]
            && http.RequestServices.GetRequiredService<DescriptorCatalog>().FileBySymbol(service)
                is { Package: TextIdentifiers.Package } file
            && file.Services.FirstOrDefault(each => each.FullName == service)?.FindMethodByName(name) is { } method)
        {
            http.Request.Body = new MessageRewritingStream(http.Request.Body, bytes => TextIdentifiers.ToBinary(method.InputType, bytes));
            http.Response.Body = new MessageRewritingStream(http.Response.Body, bytes => TextIdentifiers.ToText(method.OutputType, bytes));
            return CallAsync(http, next);
        }

        return next(http);
    }

    private static async Task CallAsync(HttpContext http, RequestDelegate next)
    {
        await next(http);

        // The server leaves a unary response for Kestrel to flush, which knows nothing of the replaced body.
        await http.Response.BodyWriter.CompleteAsync();
    }
}
