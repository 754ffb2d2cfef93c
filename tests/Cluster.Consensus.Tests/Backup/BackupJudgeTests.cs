using Cluster.Consensus.Figures;
using Cluster.Contracts;

namespace Cluster.Consensus.Tests.Backup;

public sealed class BackupJudgeTests
{
    [Theory]
    [InlineData(-60, false)]
    [InlineData(5, false)]
    [InlineData(6, true)]
    public void A_backup_from_the_future_has_an_unknown_age_and_is_a_problem(int minutesAhead, bool isUnknown)
    {
        var now = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000);
        var time = now.AddMinutes(minutesAhead).ToMessage();
        var figures = new Contracts.V1.BackupFigures { Started = time, Completed = time, WarnAfterSeconds = 7200 };

        Assert.Equal(isUnknown, BackupJudge.ToStatus(figures, now).CompleteTime is null);
        Assert.Equal(isUnknown, BackupJudge.FindProblems(figures, now).Any(problem => problem.Message.Contains("its age is unknown")));
    }
}
