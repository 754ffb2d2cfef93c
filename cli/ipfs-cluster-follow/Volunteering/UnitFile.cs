using System.Text;

namespace Cluster.Follow.Volunteering;

/// <summary>Writes the systemd unit of a follower. Does no I/O.</summary>
internal static class UnitFile
{
    /// <summary>Those that choose programs, proxies, authorities or the place of sockets, beside all that begin with CLUSTER_.</summary>
    private static readonly string[] KeptVariables =
    [
        "PATH", "DOTNET_ROOT", "TMPDIR", "IPFS_TELEMETRY", "HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "NO_PROXY", "SSL_CERT_FILE",
        "SSL_CERT_DIR",
    ];

    public static string GetName(Follower follower) => $"{FollowApplication.Name}-{Escape(follower.Name, "-_.")}.service";

    /// <summary>Returns a unit with the variables of this shell, so that it does what "run" would do here.</summary>
    public static string Create(string program, Follower follower, IReadOnlyDictionary<string, string> environment)
    {
        var variables = environment.Where(static variable => IsKept(variable.Key)).OrderBy(static each => each.Key, StringComparer.Ordinal)
            .Select(static variable => "Environment=" + Quote($"{variable.Key}={GetValue(variable.Key, variable.Value)}"));

        // In the path of the program, systemd accepts no quote or backslash, and takes "$$" as it is.
        string[] start = program.Any(static letter => letter is '$' or '\'' or '"' or '\\' || char.IsControl(letter))
            ? ["/bin/sh", "-c", "exec \"$0\" \"$@\"", program]
            : [program];
        string[] command = [.. start, "--config", follower.Parent, follower.Name, "run"];

        // A first start may read a large pinset, so it has no time limit.
        return $"""
            [Unit]
            Description=IPFS Cluster follower

            [Service]
            Type=notify
            ExecStart={string.Join(' ', command.Select(static word => Quote(word.Replace("$", "$$", StringComparison.Ordinal))))}
            {string.Join('\n', variables)}
            SyslogIdentifier={FollowApplication.Name}
            TimeoutStartSec=infinity
            Restart=on-failure
            RestartSec=30
            RestartPreventExitStatus=65
            KillMode=mixed

            [Install]
            WantedBy=default.target

            """;
    }

    private static bool IsKept(string name) =>
        name.StartsWith("CLUSTER_", StringComparison.Ordinal) || KeptVariables.Contains(name, StringComparer.OrdinalIgnoreCase);

    /// <summary>The service has another working directory.</summary>
    private static string GetValue(string name, string value) =>
        name is "SSL_CERT_FILE" or "TMPDIR" && value.Length > 0 ? Path.GetFullPath(value) : value;

    private static string Quote(string word) => '"' + Escape(word, "-_./:=, $%").Replace("%", "%%", StringComparison.Ordinal) + '"';

    /// <summary>Writes each byte but letters, digits and the given characters as a hexadecimal escape of systemd.</summary>
    private static string Escape(string text, string plain) => string.Concat(Encoding.UTF8.GetBytes(text).Select(octet =>
        char.IsAsciiLetterOrDigit((char)octet) || plain.Contains((char)octet) ? $"{(char)octet}" : $"\\x{octet:x2}"));
}
