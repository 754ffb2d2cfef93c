namespace Cluster.EndToEnd.Tests.Modest;

/// <summary>The test of one limit of modest machines. Its skip says that the other tests have run without that limit.</summary>
internal sealed class LimitFactAttribute : FactAttribute
{
    public LimitFactAttribute(Limit limit)
    {
        if (limit.FindObstacle() is { } obstacle)
            Skip = $"{obstacle} The tests on modest machines run without this limit.";
    }
}
