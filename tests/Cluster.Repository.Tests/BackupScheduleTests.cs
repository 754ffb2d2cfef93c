using System.Text.RegularExpressions;

namespace Cluster.Repository.Tests;

public sealed class BackupScheduleTests
{
    [Theory]
    [InlineData("deploy/systemd/ipfs-cluster-backup.timer", @"OnCalendar=\S+ (\d+):")]
    [InlineData("deploy/kubernetes/backup.yaml", @"schedule: ""\d+ (\d+) ")]
    public void The_daily_backup_avoids_the_hours_that_summer_time_skips(string file, string hour) =>
        Assert.InRange(int.Parse(Regex.Match(RepositoryFiles.Read(file), hour).Groups[1].Value), 4, 21);
}
