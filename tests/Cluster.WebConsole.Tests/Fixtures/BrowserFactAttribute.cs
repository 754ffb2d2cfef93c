namespace Cluster.WebConsole.Tests.Fixtures;

/// <summary>A fact that is skipped without Chromium and Kubo.</summary>
public sealed class BrowserFactAttribute : FactAttribute
{
    public BrowserFactAttribute() => Skip = new ProgramFactAttribute("chromium").Skip ?? new KuboFactAttribute().Skip;
}
