using Ipld;

namespace Cluster.Ctl.Commands;

/// <summary>Commands and options of earlier versions, which tutorials still show, and what does their work today.</summary>
internal static class FormerCommands
{
    private const string Join = "start the new peer with \"ipfs-cluster-service daemon --bootstrap <address of a peer>\"";

    /// <summary>Returns the advice for a command line that does not exist.</summary>
    /// <param name="words">The command and its unknown subcommand or option.</param>
    public static string? Advise(IReadOnlyList<string> words) => words switch
    {
        ["sync", ..] => "statuses are always up to date: use \"ipfs-cluster-ctl status\", and \"ipfs-cluster-ctl recover\" to retry failed pins",
        ["peers", "add", ..] or ["member" or "members", "add", ..] => Join,
        ["peer" or "member" or "members", ..] => "use \"ipfs-cluster-ctl peers\"",
        ["health", "check", ..] => "use \"ipfs-cluster-ctl id\", or \"ipfs-cluster-ctl health graph\"",
        ["init" or "daemon" or "doctor" or "invite" or "state" or "log-level", ..] =>
            $"run \"ipfs-cluster-service {words[0]}\" on the machine of the peer",
        ["start" or "run", ..] => "a peer is started with \"ipfs-cluster-service daemon\"",
        ["pin", "status", ..] => "use \"ipfs-cluster-ctl status\"",
        ["json"] or ["pin" or "peers", "ls", "json"] or ["status" or "id" or "add", "json"] => "put --enc json before the command",
        ["add", "replication" or "copies"] => "use --rmin and --rmax; either one works alone",
        ["pin", "rm", "all"] => "to unpin many, list them: ipfs-cluster-ctl --enc json pin ls | ipfs-cluster-ctl pin rm --from -",
        ["pin", "add", "copies"] => "use --replication",
        ["sites", "deploy" or "upload" or "push", ..] or ["deploy" or "publish", ..] =>
            "use \"ipfs-cluster-ctl sites publish <name> <directory>\"",
        ["list" or "pins", ..] => "use \"ipfs-cluster-ctl pin ls\"",
        ["rm" or "unpin", ..] => "use \"ipfs-cluster-ctl pin rm <CID>\"",
        ["gc" or "repo", ..] => "use \"ipfs-cluster-ctl ipfs gc\"",
        ["add", "progress" or "p"] => "the progress is shown by itself on a terminal: leave the option out",
        ["pin", "add", "replication-factor" or "rf"] => "use --replication",
        ["pin", var target] when target.StartsWith('/') || Cid.TryParse(target, out _, out _) => $"use \"ipfs-cluster-ctl pin add {target}\", or \"pin rm\" to unpin it",
        [var target] when Cid.TryParse(target, out _, out _) => $"use \"ipfs-cluster-ctl status {target}\"",
        _ => null,
    };
}
