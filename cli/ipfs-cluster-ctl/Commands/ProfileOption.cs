using System.Globalization;
using Cluster.CommandLine;
using Cluster.Model;
using Ipld;

namespace Cluster.Ctl.Commands;

/// <summary><c>add --profile</c>.</summary>
internal static class ProfileOption
{
    private static readonly string Names = string.Join(" or ", ImportProfile.All.Select(static profile => profile.Name));

    public static Option Option { get; } = Option.Text($"Get the CID that other tools give with the profile {Names}", "profile");

    /// <summary>Returns the profile; null if the option is not given.</summary>
    /// <exception cref="CommandException">The profile is unknown, or one of the excluded options is given too.</exception>
    public static ImportProfile? Read(Invocation invocation, params string[] excluded)
    {
        if (!invocation.IsGiven("profile"))
            return null;
        var profile = ImportProfile.Find(invocation.Text("profile")) ?? throw new CommandException("parsing profile", $"give {Names}");
        return Array.Find(excluded, invocation.IsGiven) is { } other
            ? throw new CommandException(string.Empty, $"--profile decides how the blocks are made, so leave --{other} out.")
            : profile;
    }

    /// <summary>Puts the settings of the profile into the parameters of an add, if the option is given.</summary>
    /// <exception cref="CommandException">The profile is unknown, or another option would change its CIDs.</exception>
    public static GoQuery Apply(Invocation invocation, GoQuery parameters)
    {
        if (Read(invocation, "layout", "chunker", "raw-leaves", "cid-version", "hash", "nocopy") is not { } profile)
            return parameters;
        if (invocation.Text("format") == "car")
            throw new CommandException(string.Empty, "the blocks of a CAR file are added as they are, so leave --profile out.");

        return parameters
            .Set("layout", GetLayout(profile))
            .Set("chunker", profile.Chunker)
            .Set("cid-version", profile.CidVersion.ToString(CultureInfo.InvariantCulture))
            .Set("raw-leaves", profile.CidVersion > 0 ? "true" : "false");
    }

    /// <summary>v1.1.6 would ignore a new parameter and return another CID. It rejects a layout that it does not know.</summary>
    public static string GetLayout(ImportProfile profile) => profile.Shape == new DagShape() ? "balanced" : profile.Name;
}
