using Cluster.Contracts.V1;

namespace Cluster.Hosting.PublicApi;

/// <summary>The roles of callers. Null stands for an API without credentials.</summary>
public static class CallerRoles
{
    /// <summary>Returns the role of a caller. One without a role is an administrator.</summary>
    public static Role GetRole(this Caller? caller) => caller is { Role: not Role.Unspecified and var role } ? role : Role.Admin;

    /// <summary>Returns whether a caller may learn about the peers of the cluster.</summary>
    public static bool SeesCluster(this Caller? caller) => caller.GetRole() is Role.Admin or Role.Read;
}
