using Cluster.CommandLine;

namespace Cluster.Ctl.Backups;

/// <summary>The commands of <c>backup</c>, with their help.</summary>
internal static class BackupCommands
{
    private static readonly Option Cache =
        Option.Text("Directory for temporary files; by default in the user's cache directory", "cache") with
        {
            Environment = "CLUSTER_BACKUP_CACHE",
        };

    public static Command Group { get; } = new("backup", "Save the whole cluster to a directory or to S3, and restore it")
    {
        Description = """
            A location is a directory or s3://BUCKET/PREFIX. It holds many backups, and
            each block only once. S3 takes its settings from the usual AWS variables and
            files, such as AWS_ACCESS_KEY_ID, AWS_REGION and AWS_ENDPOINT_URL.

            Only create and restore need a peer. If a pin is not saved, verified or
            restored, the command finishes the others, names it and exits with 3.
            """,
        Subcommands =
        [
            new("create", "Save all pins with their content, and users, sites and denials")
            {
                Description = """
                    Reads only the blocks that the location lacks, so an interrupted run continues.
                    Backups are not encrypted. They hold neither the cluster secret nor the secret
                    of the IPNS names.

                    Example:
                      ipfs-cluster-ctl backup create /mnt/backup
                    """,
                Arguments = "<location>",
                Options =
                [
                    Option.Duration("Let health warn when the last complete backup is this old; 0: never", "warn-after") with
                    {
                        Default = "36h",
                    },
                    Cache,
                ],
                Action = BackupSession.Command(CreateCommand.RunAsync),
            },
            new("ls", "List the backups in a location, or the pins of one")
            {
                Description = "Example:\n  ipfs-cluster-ctl backup ls /mnt/backup",
                Arguments = "<location>",
                Options = [Option.Text("List the pins of this backup", "id"), Cache with { Hidden = true }],
                Action = BackupSession.Command(ListCommand.RunAsync),
            },
            new("restore", "Put a backup, or some of its pins, into the cluster")
            {
                Description = """
                    Chooses new holders for each pin, and never replaces what the cluster has.
                    With CIDs it restores only those pins, even if they have expired. It scrubs
                    them, and replaces damaged blocks with those of the backup.

                    Examples:
                      ipfs-cluster-ctl backup restore /mnt/backup
                      ipfs-cluster-ctl backup restore --user alice /mnt/backup
                      ipfs-cluster-ctl backup restore /mnt/backup CID
                    """,
                Arguments = "<location> [CID...]",
                Options =
                [
                    Option.Text("Restore this backup instead of the newest", "id"),
                    Option.Text("Restore only this user, with its pins and sites", "user"),
                    Option.Boolean("Restore everything into a cluster that has pins, or continue a restore", "merge"),
                    Option.Integer("Replace the minimum of copies of all pins; -1: all peers", "replication-min", "rmin"),
                    Option.Integer("Replace the maximum of copies of all pins; -1: all peers", "replication-max", "rmax"),
                    Option.Boolean("Restore the keys too, including those that were revoked since", "keys"),
                    Option.Boolean("Create the webhooks again on the contacted peer, with new secrets", "webhooks"),
                    Cache,
                ],
                Action = BackupSession.Command(RestoreCommand.RunAsync, takesCids: true),
            },
            new("verify", "Check that the backups have all their blocks")
            {
                Description = """
                    After a repair, the next "backup create" fetches the lost blocks again.

                    Example:
                      ipfs-cluster-ctl backup verify --read-data /mnt/backup
                    """,
                Arguments = "<location>",
                Options =
                [
                    Option.Text("Check only this backup", "id"),
                    Option.Boolean("Also read and hash all content", "read-data"),
                    Option.Boolean("Read all content, and replace each damaged file with its good blocks", "repair"),
                    Cache,
                ],
                Action = BackupSession.Command(MaintenanceCommands.VerifyAsync),
            },
            new("prune", "Remove old backups, and the blocks that only they need")
            {
                Description = "Example:\n  ipfs-cluster-ctl backup prune --keep 14 /mnt/backup",
                Arguments = "<location>",
                Options =
                [
                    Option.Integer("Number of the newest backups that stay; required", "keep"),
                    Option.Boolean("Also remove a backup that has over twice the pins of the newest", "force"),
                    Cache,
                ],
                Action = BackupSession.Command(MaintenanceCommands.PruneAsync),
            },
        ],
    };
}
