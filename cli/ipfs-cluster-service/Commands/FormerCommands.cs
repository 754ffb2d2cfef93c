namespace Cluster.Service.Commands;

/// <summary>Commands and options of earlier versions, which tutorials still show, and what does their work today.</summary>
internal static class FormerCommands
{
    /// <summary>Returns the advice for a command line that does not exist.</summary>
    /// <param name="words">The command and its unknown subcommand or option.</param>
    public static string? Advise(IReadOnlyList<string> words) => words switch
    {
        ["run" or "start", ..] => "use \"ipfs-cluster-service daemon\"",
        ["add" or "get" or "cat" or "pin" or "peers" or "status" or "id", ..] => $"use \"ipfs-cluster-ctl {words[0]}\"",
        ["stop" or "restart", ..] => "stop the peer with Ctrl-C or SIGTERM, or through systemd if it runs as a unit",
        ["join", ..] => "run \"ipfs-cluster-service invite\" on a member, and then the command that it prints on this machine",
        ["init", "with-ipfs" or "ipfs-network" or "invite" or "invite-file"] => $"use \"ipfs-cluster-service daemon --init --{words[1]}\"",
        ["init", "gen-secret"] => "a secret is always generated: leave the option out, or set one by CLUSTER_SECRET or --custom-secret",
        ["init", "bootstrap"] => "use --peers",
        ["alloc" or "a"] or ["daemon", "alloc" or "a"] => "set allocator.balanced.allocate_by in service.json",
        ["daemon", "peers"] => "use --bootstrap",
        ["init", "daemon"] => "run \"ipfs-cluster-service init\", then \"ipfs-cluster-service daemon\"",
        ["bootstrap" or "j" or "leave" or "x" or "upgrade" or "u" or "consensus" or "stats" or "tracing" or "no-trust" or "start-empty"] =>
            $"it is an option of the daemon: ipfs-cluster-service daemon --{words[0]}",
        ["state", "upgrade"] => "the data is upgraded at the next start: use \"ipfs-cluster-service daemon\"",
        ["init" or "gen-secret"] => "use \"ipfs-cluster-service init\"",
        _ => null,
    };
}
