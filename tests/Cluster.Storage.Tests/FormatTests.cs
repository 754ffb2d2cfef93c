namespace Cluster.Storage.Tests;

public sealed class FormatTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly List<string> _steps = [];

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(1, "a b c")]
    [InlineData(2, "a c")]
    [InlineData(3, "")]
    public void The_migrations_that_are_due_run_once_and_in_their_order(int stored, string expected)
    {
        Open(new("test", stored)).Dispose();
        var format = new FormatVersion("test", 3) { Migrations = [Note(3, "a"), Note(2, "b"), Note(3, "c")] };

        Open(format).Dispose();
        Open(format).Dispose();

        Assert.Equal(expected, string.Join(' ', _steps));
    }

    [Fact]
    public void An_interrupted_migration_keeps_the_earlier_program_out_and_runs_again()
    {
        Open(new("test", 1)).Dispose();
        var failing = new FormatVersion("test", 2) { Migrations = [new(2, static _ => throw new TimeoutException())] };
        Assert.Throws<TimeoutException>(() => Open(failing));

        AssertRefused(new("test", 1), "was written by a later release");
        Open(new("test", 3) { Migrations = [Note(2, "a"), Note(3, "b")] }).Dispose();

        Assert.Equal(["a", "b"], _steps);
    }

    [Theory]
    [InlineData("test", false, "Run that release again. To go back, export the pinset")]
    [InlineData("test", true, "it has the format 'test 2', and this program knows 'test 1'")]
    [InlineData("other", false, "expects 'other' there; move it away")]
    public void A_later_or_foreign_format_is_refused_with_advice_and_left_alone(string name, bool readOnly, string advice)
    {
        Open(new("test", 2)).Dispose();

        AssertRefused(new(name, 1), advice, readOnly);

        Open(new("test", 2), readOnly: true).Dispose();
    }

    [Fact]
    public void A_reader_migrates_nothing_and_takes_only_the_versions_that_it_can_read()
    {
        Open(new("test", 1)).Dispose();
        var format = new FormatVersion("test", 2) { Migrations = [Note(2, "a")] };

        AssertRefused(format, "start the peer once to convert it", readOnly: true);
        Open(format with { OldestReadable = 1 }, readOnly: true).Dispose();

        Assert.Empty(_steps);
        Open(new("test", 1)).Dispose();
    }

    private DatabaseMigration Note(int version, string name) => new(version, _ => _steps.Add(name));

    private Database Open(FormatVersion format, bool readOnly = false) =>
        Database.Open(_folder.Database, new DatabaseOptions { Format = format, ReadOnly = readOnly });

    private void AssertRefused(FormatVersion format, string advice, bool readOnly = false)
    {
        var error = Assert.Throws<StorageException>(() => Open(format, readOnly));
        Assert.Equal(StorageErrorKind.UnknownFormat, error.Kind);
        Assert.Contains(advice, error.Message, StringComparison.Ordinal);
    }
}
