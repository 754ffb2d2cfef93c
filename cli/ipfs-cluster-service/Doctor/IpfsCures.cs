namespace Cluster.Service.Doctor;

/// <summary>Words the cures that change the configuration of an IPFS daemon.</summary>
internal static class IpfsCures
{
    /// <summary>Returns the advice to run <c>ipfs config</c> and to restart.</summary>
    /// <param name="arguments">The arguments of that command.</param>
    /// <param name="repository">The directory of the peer's own Kubo; null for another IPFS daemon.</param>
    public static string Configure(string arguments, string? repository) => repository is null
        ? $"run \"ipfs config {arguments}\" on its repository, then restart the IPFS daemon"
        : $"run \"IPFS_PATH='{repository.Replace("'", @"'\''", StringComparison.Ordinal)}' ipfs config {arguments}\" "
            + "as the peer's user, then restart the peer";
}
