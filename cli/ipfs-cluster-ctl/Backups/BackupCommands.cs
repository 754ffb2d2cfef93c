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

    private static readonly Option KeyFile =
        Option.Text("The `FILE` with the key of an encrypted location, as age-keygen writes it", "key-file") with
        {
            Environment = "CLUSTER_BACKUP_KEY_FILE",
        };

    private static readonly Option DryRun = Option.Boolean("Only say what would happen", "dry-run");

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
                    A location is encrypted if its first backup is made with a key file. If the
                    peer cannot reach the others, the backup is partial and the exit code is 3.

                    Examples:
                      ipfs-cluster-ctl backup create /mnt/backup
                      ipfs-cluster-ctl backup create --encrypt --key-file backup.key s3://bucket/cluster
                    """,
                Arguments = "<location>",
                Options =
                [
                    Option.Duration("Let health warn when the last complete backup is this old; 0: never", "warn-after") with
                    {
                        Default = "36h",
                    },
                    Option.Text("If the location has lost this cluster's last backup: warn, refuse or accept", "if-missing") with
                    {
                        Default = "warn",
                    },
                    Option.Boolean("Encrypt a new location, with a new key if the key file does not exist", "encrypt"),
                    Option.Text("Put the secret of the IPNS names from this `FILE` into an encrypted backup", "names-secret"),
                    KeyFile,
                    Cache,
                ],
                Action = BackupSession.Command(CreateCommand.RunAsync, mayEncrypt: true),
            },
            new("ls", "List the backups in a location, the pins of one, or a saved directory")
            {
                Description = """
                    Examples:
                      ipfs-cluster-ctl backup ls /mnt/backup
                      ipfs-cluster-ctl backup ls /mnt/backup bafy.../2026
                    """,
                Arguments = "<location> [CID[/path]]",
                Options = [Option.Text("List the pins of this backup", "id"), KeyFile, Cache],
                Action = BackupSession.Command(ListCommand.RunAsync, takesCids: true),
            },
            new("get", "Save a file or directory from a backup, without a cluster")
            {
                Description = """
                    Finds the content in any backup of the location, and saves it as "get" does.
                    If files of a directory are lost, it saves the others and exits with 3.

                    Example:
                      ipfs-cluster-ctl backup get /mnt/backup bafy.../2026 -o photos
                    """,
                Arguments = "<location> <CID>[/path]",
                Options = [Option.Text("Save under this `PATH`, or in it if it is a directory", "output", "o"), KeyFile, Cache],
                Action = BackupSession.Command(SavedContentCommands.GetAsync, takesCids: true),
            },
            new("restore", "Put a backup, or some of its pins, into the cluster")
            {
                Description = $"""
                    Chooses new holders for each pin, and never replaces what the cluster has.
                    With CIDs it restores only those pins, even if they have expired. It scrubs
                    them, and replaces damaged blocks with those of the backup.

                    {Commands.HelpTexts.WhichRestore}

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
                    Option.Boolean("Give the pins of a saved user to another user of the same name", "adopt-pins"),
                    Option.Boolean("Create the webhooks again on the contacted peer, with new secrets", "webhooks"),
                    Option.Text("Write the saved secret of the IPNS names to this `FILE`", "names-secret"),
                    DryRun,
                    KeyFile,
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
                    Option.Text("Read and hash only a `PART` of the content, such as 1/12 to 12/12, or a random 10%", "read-data-subset"),
                    Option.Boolean("Read all content, and replace each damaged file with its good blocks", "repair"),
                    KeyFile,
                    Cache,
                ],
                Action = BackupSession.Command(MaintenanceCommands.VerifyAsync),
            },
            new("prune", "Remove old backups, and the blocks that only they need")
            {
                Description = """
                    A backup stays if any of the --keep options keeps it. They count the backups of
                    each cluster apart, and only the days, weeks and months that have a backup.
                    Days begin at midnight in this machine's time zone, or in that of TZ. Each
                    number may also be "unlimited".

                    Example:
                      ipfs-cluster-ctl backup prune --keep-daily 14 --keep-monthly 12 /mnt/backup
                    """,
                Arguments = "<location>",
                Options =
                [
                    Option.Text("Number of the newest backups that stay", "keep", "keep-last"),
                    Option.Text("Number of days whose newest backup stays", "keep-daily"),
                    Option.Text("Number of weeks whose newest backup stays", "keep-weekly"),
                    Option.Text("Number of months whose newest backup stays", "keep-monthly"),
                    Option.Text("Prune only the backups of the cluster with this `ID`", "cluster"),
                    Option.Text("Remove all backups of the cluster with this `ID`", "remove-cluster"),
                    Option.Boolean("Let a much smaller backup, or one with failed pins, displace the last good one", "force"),
                    DryRun,
                    KeyFile,
                    Cache,
                ],
                Action = BackupSession.Command(MaintenanceCommands.PruneAsync),
            },
        ],
    };
}
