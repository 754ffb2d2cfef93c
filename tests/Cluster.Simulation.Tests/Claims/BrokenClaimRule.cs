namespace Cluster.Simulation.Tests.Claims;

/// <summary>Tempting changes of the rules that the oracle must reject.</summary>
public enum BrokenClaimRule
{
    None,

    /// <summary>A worker pins the content of a request again if it is missing.</summary>
    RestoresPins,

    /// <summary>A repair writes a plain pin, which does not end with the write that it is based on.</summary>
    NoBasedOn,

    /// <summary>A peer expires claims by its own clock and its own knowledge.</summary>
    ExpiresAlone,
}
