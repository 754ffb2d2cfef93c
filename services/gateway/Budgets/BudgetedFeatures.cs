using System.IO.Pipelines;
using Cluster.Gateway.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Cluster.Gateway.Budgets;

/// <summary>The budgeted pipes of a request, for code that works on an ASP.NET context.</summary>
internal sealed class BudgetedFeatures(RequestContext context) : IRequestBodyPipeFeature, IHttpResponseBodyFeature
{
    private readonly IHttpResponseBodyFeature _response = context.Features.GetRequiredFeature<IHttpResponseBodyFeature>();

    public PipeReader Reader => context.Body;

    public PipeWriter Writer => context.Output;

    public Stream Stream => Writer.AsStream(leaveOpen: true);

    /// <summary>Returns the features of a request, with these pipes.</summary>
    public static FeatureCollection Create(RequestContext context)
    {
        var pipes = new BudgetedFeatures(context);
        var features = new FeatureCollection(context.Features);
        features.Set<IRequestBodyPipeFeature>(pipes);
        features.Set<IHttpResponseBodyFeature>(pipes);
        return features;
    }

    public void DisableBuffering() => _response.DisableBuffering();

    public Task StartAsync(CancellationToken cancellationToken = default) => _response.StartAsync(cancellationToken);

    public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default) =>
        _response.SendFileAsync(path, offset, count, cancellationToken);

    public Task CompleteAsync() => _response.CompleteAsync();
}
