using Cluster.Contracts.V1;
using Cluster.Hosting.Configuration;

namespace Cluster.Service.Doctor;

/// <summary>Judges the version of the IPFS daemon.</summary>
internal static class VersionDiagnosis
{
    /// <summary>
    /// The lowest supported version of Kubo. Healing needs <c>repo verify --drop</c> from 0.39, and before 0.38 the name of a pin cannot be
    /// read, so that a healed pin loses it.
    /// </summary>
    public static readonly Version MinKubo = new(0, 39);

    /// <summary>
    /// The lowest version that is advised in the public network. Kubo 0.41 and 0.43 fix crashes during DHT look-ups, and ways for a
    /// stranger to exhaust Kubo's memory.
    /// </summary>
    public static readonly Version MinPublicKubo = new(0, 43);

    private const string Cure = "install a newer Kubo from https://docs.ipfs.tech/install/command-line/, then restart the IPFS daemon";

    /// <summary>
    /// Returns a finding for a Kubo that is too old. Other IPFS daemons have their own version numbers and are not judged.
    /// </summary>
    /// <param name="agent">The agent version of the IPFS daemon, such as <c>kubo/0.40.1/39f8a65</c>.</param>
    /// <param name="isPublic">Whether the IPFS daemon is in the public network.</param>
    public static Finding? Check(string agent, bool isPublic)
    {
        if (agent.Split('/') is not ["kubo" or "go-ipfs", var text, ..] || !Version.TryParse(text.Split('-')[0], out var version))
            return null;
        if (version < MinKubo)
        {
            return Findings.Create(
                "version",
                $"Kubo {version} is older than {MinKubo}, the lowest supported version: it cannot heal every damaged block",
                Cure);
        }

        return isPublic && version < MinPublicKubo
            ? Findings.Create(
                "version",
                $"Kubo {version} is in the public network, where versions before {MinPublicKubo} can crash or be made to run out of memory",
                Cure,
                isNote: true)
            : null;
    }
}
