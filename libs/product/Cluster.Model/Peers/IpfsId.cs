namespace Cluster.Model;

/// <summary>The IPFS daemon of a peer. Its ID and addresses are kept as text.</summary>
public sealed record IpfsId
{
    /// <summary>Empty, and omitted, if the IPFS daemon did not respond.</summary>
    public string Id { get; init; } = string.Empty;

    public IReadOnlyList<string>? Addresses { get; init; }

    public string Error { get; init; } = string.Empty;
}
