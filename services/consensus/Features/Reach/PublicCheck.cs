using Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Reach;

/// <summary>One of the checks of a holder. It creates its findings, and each that is not good must name a cure.</summary>
/// <param name="Name">The value of <c>PublicFinding.check</c>.</param>
internal sealed record PublicCheck(string Name)
{
    private const int MaxErrorLength = 300;

    public static PublicCheck Ipfs { get; } = new("ipfs");

    public static PublicCheck Network { get; } = new("network");

    public static PublicCheck Copy { get; } = new("copy");

    public static PublicCheck Dht { get; } = new("dht");

    public static PublicCheck Reachability { get; } = new("reachability");

    public static PublicCheck Announcements { get; } = new("announcements");

    public static PublicCheck Search { get; } = new("search");

    public static PublicCheck Browsers { get; } = new("browsers");

    /// <summary>Shortens a text that another peer has sent.</summary>
    public static string Cut(string text) => text.Length > MaxErrorLength ? text[..MaxErrorLength] + "..." : text;

    public PublicFinding Good(string message) => Create(PublicCheckState.Good, message, string.Empty);

    public PublicFinding Warning(string message, string cure) => Create(PublicCheckState.Warning, message, cure);

    public PublicFinding Unknown(string message, string cure) => Create(PublicCheckState.Unknown, message, cure);

    public PublicFinding Failed(string message, string cure) => Create(PublicCheckState.Failed, message, cure);

    private PublicFinding Create(PublicCheckState state, string message, string cure) =>
        new() { Check = Name, State = state, Message = message, Cure = cure };
}
