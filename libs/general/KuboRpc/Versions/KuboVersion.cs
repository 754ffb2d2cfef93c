namespace KuboRpc;

/// <summary>A version of Kubo.</summary>
public readonly record struct KuboVersion(Version Number, bool IsPrerelease)
{
    /// <summary>Reads an agent version such as <c>kubo/0.40.1/39f8a65</c>. Returns null for other programs, and without a number.</summary>
    public static KuboVersion? FromAgent(string agent) =>
        agent.Split('/') is ["kubo" or "go-ipfs", var text, ..] && Version.TryParse(text.Split('-')[0], out var number)
            ? new(new Version(number.Major, number.Minor, Math.Max(0, number.Build)), text.Contains('-', StringComparison.Ordinal))
            : null;
}
