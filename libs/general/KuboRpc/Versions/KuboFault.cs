namespace KuboRpc;

/// <summary>The circumstances in which a fault of Kubo does harm.</summary>
public enum KuboFaultScope
{
    /// <summary>The version lacks something that every peer needs.</summary>
    Unsupported,

    /// <summary>Traffic from the public network can end the process.</summary>
    RemoteCrash,

    /// <summary>The fault shows under the load of the public network.</summary>
    PublicNetwork,

    /// <summary>The fault needs a <c>Provide.Strategy</c> that reads the pins.</summary>
    ProvidesPins,

    /// <summary>The peer works around the fault, or it is rare.</summary>
    Minor,
}

/// <summary>A known fault of Kubo. The workaround is empty if only an upgrade helps.</summary>
public sealed record KuboFault(string Name, Version Since, Version FixedIn, KuboFaultScope Scope, string Description, string Workaround)
{
    /// <summary>Returns whether a version has the fault. A prerelease of the fixed version may be older than the fix.</summary>
    public bool Affects(KuboVersion version) =>
        version.Number >= Since && (version.Number < FixedIn || (version.Number == FixedIn && version.IsPrerelease));
}
