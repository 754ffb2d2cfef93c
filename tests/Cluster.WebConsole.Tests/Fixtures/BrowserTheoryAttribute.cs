namespace Cluster.WebConsole.Tests.Fixtures;

/// <summary>A theory that is skipped without Chromium and Kubo.</summary>
public sealed class BrowserTheoryAttribute : TheoryAttribute
{
    public BrowserTheoryAttribute() => Skip = new BrowserFactAttribute().Skip;
}
