namespace Cluster.Consensus.Backup;

/// <summary>Log messages of backups.</summary>
internal static partial class BackupLog
{
    [LoggerMessage(3600, LogLevel.Information, "{Author} restored the {Kind} {Name} from a backup")]
    internal static partial void AccessRestored(ILogger logger, string author, string kind, string name);
}
