using System.Net;

namespace Cluster.Supervision;

/// <summary>The Kubo that a peer runs as its child.</summary>
/// <param name="Binary">The path of its program.</param>
/// <param name="Environment">Its variables, in addition to those of this process.</param>
/// <param name="Api">The endpoint on which its RPC API will listen.</param>
public sealed record IpfsStartInfo(string Binary, IReadOnlyDictionary<string, string> Environment, EndPoint Api)
{
    /// <summary>The arguments of <c>ipfs daemon</c> that this start adds.</summary>
    public IReadOnlyList<string> Arguments { get; init; } = [];

    /// <summary>The ports that the peer passes on to Kubo's sockets while the cluster has no keys.</summary>
    public IReadOnlyList<KuboPort> Ports { get; init; } = [];

    /// <summary>Prepares the repository before Kubo is restarted, because its program may have been replaced by a newer one.</summary>
    public Func<CancellationToken, Task> BeforeRestart { get; init; } = static _ => Task.CompletedTask;

    /// <summary>Leaves the repository in order for whatever opens it next, which may be an older release or Kubo alone.</summary>
    public Action AfterStop { get; init; } = static () => { };
}
