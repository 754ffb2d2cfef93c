using System.Globalization;

namespace Cluster.Backup.Tests;

/// <summary>
/// The backups that a prune keeps and that a restore takes. A backup is written as its cluster, its number of saved pins, and <c>p</c> if
/// it is partial or <c>f</c> if a pin has failed. Its ID is its position.
/// </summary>
public sealed class ChoiceTests
{
    [Theory]
    [InlineData("a5 b5 b5 b5", "0 2 3")]
    [InlineData("a5 a5 a5 b0 b0 b0", "1 2 4 5")]
    [InlineData("a5 a5 a5 a1p a1p a1p", "1 2 4 5")]
    [InlineData("a5p a5 a5", "1 2")]
    [InlineData("a5 a5 a4f a4f a4f", "1 3 4")]
    public void No_backup_displaces_one_of_another_cluster_or_the_last_complete_one(string backups, string kept) =>
        Assert.Equal(kept, Keep(new() { Last = 2 }, Parse(backups)));

    [Fact]
    public void One_cluster_can_be_pruned_or_removed_alone()
    {
        Assert.Equal("0 1 3", Keep(new() { Last = 1, Cluster = "b" }, Parse("a5 a5 b5 b5")));
        Assert.Equal("2 3", Keep(new() { RemovedCluster = "a" }, Parse("a5 a5 b5 b5")));
        Assert.Throws<BackupException>(() => Keep(new() { RemovedCluster = "a" }, Parse("a5")));
        Assert.Throws<BackupException>(() => Keep(new() { Last = 1, Cluster = "c" }, Parse("a5")));
    }

    [Theory]
    [InlineData(3, 0, 0, "3 4 6")]
    [InlineData(0, 3, 0, "2 4 6")]
    [InlineData(0, 0, 3, "1 3 6")]
    [InlineData(0, 0, 4, "0 1 3 6")]
    [InlineData(2, 0, 2, "3 4 6")]
    public void Each_period_with_a_backup_keeps_its_newest(int daily, int weekly, int monthly, string kept)
    {
        // The week of Thursday, 31 December ends on Sunday, 3 January.
        string[] times = ["2026-10-01", "2026-10-20", "2026-12-27", "2026-12-31", "2027-01-03", "2027-01-04 01:00", "2027-01-04 23:00"];
        var catalog = new Catalog("test", [.. times.Select((time, i) => Create("a5", i, time))], []);
        Assert.Equal(kept, Keep(new() { Daily = daily, Weekly = weekly, Monthly = monthly }, catalog));
    }

    [Theory]
    [InlineData("a5 a5", null, "1", null)]
    [InlineData("a5 b5", "a", "0", "1")]
    [InlineData("a5 b5", null, null, "0")]
    [InlineData("a5 b0", "b", null, "0")]
    [InlineData("a5 a0", "a", null, "0")]
    [InlineData("a5 b0 a5", null, "2", "1")]
    [InlineData("a5 a1", null, "1", "0")]
    [InlineData("a5 a6p", null, "0", "1")]
    [InlineData("a5 a4f", null, "1", "0")]
    [InlineData("a5", "b", "0", "0")]
    public void A_restore_names_the_alternatives_and_refuses_to_guess(string backups, string? cluster, string? chosen, string? named)
    {
        var notes = new List<string>();
        if (chosen is null)
            Assert.Throws<BackupException>(() => BackupChoice.Choose(Parse(backups), cluster, isFull: true, notes.Add));
        else
            Assert.Equal(chosen, BackupChoice.Choose(Parse(backups), cluster, isFull: true, notes.Add).Id);
        Assert.Equal(named, notes.FirstOrDefault()?.Split("backup ")[1][..1]);
    }

    [Fact]
    public async Task A_cluster_takes_over_the_backups_of_an_older_release_up_to_its_own_last_one()
    {
        using var location = new TestLocation();
        var cluster = PruneTests.CreateCluster(0);
        await location.CreateAsync(cluster);
        var own = await location.CreateAsync(cluster);
        await location.CreateAsync(cluster);
        var heir = await BackupCreator.RunAsync(location.Context, cluster, new() { Cluster = "a", OwnBackups = [own.Id] }, default);
        cluster.Id = "a";
        await location.CreateAsync(cluster);
        location.Store.Remove(FileNames.Manifest(heir.Id));

        Assert.Equal(["a", "a", "unknown", "a"], (await Catalog.ReadAsync(location.Store, default)).Backups.Select(each => each.Cluster));
    }

    [Theory]
    [InlineData("a", "0", true, true)]
    [InlineData("a", "0+", false, true)]
    [InlineData("a", "0+", true, false)]
    [InlineData("b", "0+", false, false)]
    [InlineData("a", "2", false, false)]
    public void A_location_must_have_the_remembered_backup_or_a_later_one(string cluster, string id, bool wasMissing, bool expected) =>
        Assert.Equal(expected, Parse("a5 a5").Continues(cluster, id, wasMissing));

    private static string Keep(RetentionPolicy policy, Catalog catalog) =>
        string.Join(' ', policy.Choose(catalog, TimeZoneInfo.Utc).Kept.Select(backup => backup.Id));

    private static Catalog Parse(string text) => new("test", [.. text.Split(' ').Select((word, i) => Create(word, i, "2026-01-01"))], []);

    private static StoredBackup Create(string word, int position, string time)
    {
        var failed = word.EndsWith('f') ? 1 : 0;
        var manifest = new Manifest
        {
            Version = 1,
            Number = position + 1,
            Time = DateTimeOffset.Parse(time, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal),
            Pins = word[1] - '0' + failed,
            Records = 0,
            Failed = failed,
            Pending = 0,
            Removed = 0,
            Bytes = 0,
            Lists = [],
            Unsaved = [],
            Webhooks = [],
            Cluster = word[..1],
            Partial = word.EndsWith('p'),
        };
        return new($"{position}", manifest, manifest.Time);
    }
}
