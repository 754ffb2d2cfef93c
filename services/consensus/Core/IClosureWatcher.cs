namespace Cluster.Consensus;

/// <summary>Tells whether other peers require keys that the local pinset does not have yet. Thread-safe.</summary>
public interface IClosureWatcher
{
    /// <summary>Whether this peer or a trusted one required credentials when last seen, and the pinset has yet to say so.</summary>
    bool LacksKeys { get; }

    /// <summary>A task that completes when <see cref="LacksKeys"/> may have changed because of another peer.</summary>
    Task WhenChanged { get; }

    /// <summary>A task that completes when the first trusted peer has been identified.</summary>
    Task WhenContacted { get; }
}
