namespace KuboRpc;

/// <summary>Derives the part of an IPFS daemon in the public network from its version and its settings.</summary>
public static class KuboTraits
{
    /// <summary>Returns whether a search for providers cannot crash the IPFS daemon. One that does not name itself may be Kubo.</summary>
    /// <param name="agent">Its agent version, such as <c>kubo/0.40.1/39f8a65</c>.</param>
    public static bool SearchesSafely(string agent) => IsFreeOf(KuboFaults.SearchCrash, agent);

    /// <summary>Returns whether no content can crash the IPFS daemon while it makes a CAR. See <see cref="ExportRule"/>.</summary>
    public static bool ExportsSafely(string agent) => IsFreeOf(KuboFaults.ExportCrash, agent);

    /// <summary>Returns whether the IPFS daemon has the command <c>provide/once</c>.</summary>
    public static bool ProvidesOnce(string agent) => KuboVersion.FromAgent(agent)?.Number >= new Version(0, 42, 0);

    /// <summary>
    /// Returns whether the setting <c>Bootstrap</c>, given as JSON, names the public nodes. The API of an IPFS daemon does not reveal a
    /// swarm key, but a private network cannot use those nodes.
    /// </summary>
    public static bool HasPublicBootstrap(string json) =>
        json.Contains("\"auto\"", StringComparison.Ordinal) || json.Contains("bootstrap.libp2p.io/", StringComparison.Ordinal);

    private static bool IsFreeOf(KuboFault fault, string agent) => KuboVersion.FromAgent(agent) is { } version
        ? !fault.Affects(version)
        : agent.Split('/') is not (["kubo" or "go-ipfs", ..] or [""]);
}
