using Cluster.TestSummary;

namespace Cluster.Testing.Tests;

public sealed class SummaryTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("summary-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(0, "Completed", "Passed Passed", "2 passed, 0 failed")]
    [InlineData(1, "Failed", "Passed Failed", "1 passed, 1 failed")]
    [InlineData(0, "Completed", "Passed Timeout Aborted", "1 passed, 2 failed")]
    [InlineData(1, "Completed", "Passed", "1 passed, 1 failed")]
    [InlineData(0, "Aborted", "Passed", "1 passed, 1 failed")]
    [InlineData(0, "Completed", "Passed NotExecuted", "1 passed, 0 failed, 1 skipped")]
    public void A_run_passes_only_if_exit_code_outcome_and_tests_agree(int code, string outcome, string tests, string totals)
    {
        WriteRun("A.Tests", code, outcome, tests.Split(' '));
        AssertTotals(totals, ["A.Tests"]);
    }

    [Fact]
    public void A_skipped_test_is_named_and_fails_CI()
    {
        WriteRun("A.Tests", 0, "Completed", "Passed", "NotExecuted");
        Assert.Contains("SKIPPED Test(n: 1): reason", AssertTotals("1 passed, 1 failed, 1 skipped", ["A.Tests"], allowSkips: false));
    }

    [Fact]
    public void Tests_that_an_aborted_run_never_reached_count_as_failed()
    {
        WriteRun("A.Tests", 1, "Failed", "Passed", "Failed");
        Write("A.Tests.listed", "Test(n: 0)\nTest(n: 1)\nTest(n: 2)\nOther\n");
        var report = AssertTotals("1 passed, 3 failed", ["A.Tests"]);
        Assert.Contains("FAILED Test(n: 1)\n    reason", report);
        Assert.Contains("FAILED Other: never completed", report);
    }

    [Theory]
    [InlineData("A.Tests.trx", "1 passed, 1 failed")]
    [InlineData("A.Tests.result", "2 passed, 1 failed")]
    public void A_file_that_is_cut_off_or_missing_is_a_failure(string file, string totals)
    {
        WriteRun("A.Tests", 0, "Completed", "Passed");
        WriteRun("B.Tests", 0, "Completed", "Passed");
        var whole = File.ReadAllText(Path.Combine(_folder, file));
        for (var length = 0; length < whole.Length; length++)
        {
            Write(file, whole[..length]);
            AssertTotals(totals, ["A.Tests", "B.Tests"], allowEmpty: true);
        }

        File.Delete(Path.Combine(_folder, file));
        AssertTotals(totals, ["A.Tests", "B.Tests"], allowEmpty: true);
    }

    [Fact]
    public void A_project_without_tests_passes_only_beside_others_and_if_allowed()
    {
        WriteRun("A.Tests", 0, "Completed");
        WriteRun("B.Tests", 0, "Completed", "Passed");
        AssertTotals("1 passed, 1 failed", ["A.Tests", "B.Tests"]);
        AssertTotals("1 passed, 0 failed", ["A.Tests", "B.Tests"], allowEmpty: true);
        AssertTotals("0 passed, 1 failed", ["A.Tests"], allowEmpty: true);
    }

    [Fact]
    public void A_failed_check_counts_and_shows_its_output()
    {
        WriteRun("A.Tests", 0, "Completed", "Passed");
        Write("promises.result", "0 1");
        Write("lint.result", "1 1");
        Write("lint.log", "a line is too long");
        Assert.Contains("a line is too long", AssertTotals("1 passed, 1 failed", ["promises", "lint", "A.Tests"]));
    }

    [Fact]
    public void A_check_that_a_script_left_out_is_named_and_fails_only_in_CI()
    {
        WriteRun("A.Tests", 0, "Completed", "Passed");
        Write("lint.result", "0 1");
        Write("lint.log", "skipped: shellcheck is missing\nlinted: 3 files");
        Assert.Contains("SKIPPED lint: shellcheck is missing", AssertTotals("1 passed, 0 failed, 1 skipped", ["lint", "A.Tests"]));
        AssertTotals("1 passed, 1 failed, 1 skipped", ["lint", "A.Tests"], allowSkips: false);
    }

    private string AssertTotals(string totals, string[] steps, bool allowSkips = true, bool allowEmpty = false)
    {
        using var output = new StringWriter();
        var code = Summary.Write([.. steps.Select(step => StepResult.Read(_folder, step, allowEmpty))], allowSkips, output);
        Assert.EndsWith($"\n{totals}\n", output.ToString());
        Assert.Equal(totals.Contains(" 0 failed") ? 0 : 1, code);
        return output.ToString();
    }

    private void WriteRun(string name, int code, string outcome, params string[] tests)
    {
        var results = tests.Select((test, number) => $"""
            <UnitTestResult testName="Test(n: {number})" outcome="{test}">
              <Output><StdOut>&#x1B;</StdOut><ErrorInfo><Message>reason</Message></ErrorInfo></Output>
            </UnitTestResult>
            """);
        Write($"{name}.result", $"{code} 7");
        Write($"{name}.trx", $"""
            <TestRun xmlns="http://microsoft.com/schemas/VisualStudio/TeamTest/2010">
              <Results>{string.Concat(results)}</Results>
              <ResultSummary outcome="{outcome}" />
            </TestRun>
            """);
    }

    private void Write(string file, string text) => File.WriteAllText(Path.Combine(_folder, file), text);
}
