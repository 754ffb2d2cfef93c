using System.Xml;
using System.Xml.Linq;

namespace Cluster.TestSummary;

/// <summary>The result that <c>tests/tools/step</c> left of a test project or another check. Missing evidence is a failure.</summary>
public sealed class StepResult
{
    private const int MaxLogLines = 50;
    private const string SkipPrefix = "skipped: ";

    private static readonly XNamespace Trx = "http://microsoft.com/schemas/VisualStudio/TeamTest/2010";

    private readonly string _path;
    private readonly List<string> _failures = [];
    private readonly List<string> _skips = [];
    private readonly List<string> _reportedMethods = [];

    private StepResult(string path) => _path = path;

    public string Name => Path.GetFileName(_path);

    public int Seconds { get; private set; }

    public int Passed { get; private set; }

    public IReadOnlyList<string> Failures => _failures;

    public IReadOnlyList<string> Skips => _skips;

    /// <summary>Reads the files of a step.</summary>
    /// <param name="allowEmpty">Whether the filter may match no test of the project.</param>
    public static StepResult Read(string folder, string name, bool allowEmpty)
    {
        var step = new StepResult(Path.Combine(folder, name));
        var exitError = step.ReadExit();
        var isProject = name.EndsWith(".Tests", StringComparison.Ordinal);
        var runError = isProject ? step.ReadTests(allowEmpty) : null;
        if (!isProject)
            step.ReadSkippedChecks();
        var hasFailedTests = step._failures.Count > 0;
        if ((runError ?? exitError) is { } error && !hasFailedTests)
            step._failures.Add(string.Join('\n', [$"{name}: {error}", .. step.ReadLines("log").TakeLast(MaxLogLines)]));
        step.AddTestsWithoutResult();
        return step;
    }

    private string? ReadExit()
    {
        if (ReadLines("result").FirstOrDefault()?.Split(' ') is not [var code, var time] || !int.TryParse(time, out var seconds))
            return "did not complete";
        Seconds = seconds;
        return code == "0" ? null : $"ended with exit code {code}";
    }

    // A script reports a check that it could not run in a line of its output.
    private void ReadSkippedChecks() => _skips.AddRange(
        ReadLines("log").Where(line => line.StartsWith(SkipPrefix, StringComparison.Ordinal))
            .Select(line => $"{Name}: {line[SkipPrefix.Length..]}"));

    private string? ReadTests(bool allowEmpty)
    {
        XDocument run;
        try
        {
            // The output of a test may hold characters that XML forbids.
            using var reader = XmlReader.Create($"{_path}.trx", new XmlReaderSettings { CheckCharacters = false });
            run = XDocument.Load(reader);
        }
        catch (Exception error) when (error is IOException or XmlException)
        {
            return $"could not read the results: {error.Message}";
        }

        foreach (var test in run.Descendants(Trx + "UnitTestResult"))
            Add(test);
        if (run.Descendants(Trx + "ResultSummary").Attributes("outcome").FirstOrDefault()?.Value != "Completed")
            return "the run broke off";
        return _reportedMethods.Count > 0 || allowEmpty ? null : "no test was found";
    }

    private void Add(XElement test)
    {
        var name = test.Attribute("testName")?.Value ?? Name;
        var details = string.Join('\n', test.Descendants(Trx + "ErrorInfo").Elements().Select(part => part.Value));
        _reportedMethods.Add(GetMethod(name));
        switch (test.Attribute("outcome")?.Value)
        {
            case "Passed":
                Passed++;
                break;
            case "NotExecuted":
                _skips.Add($"{name}: {details}");
                break;
            default:
                _failures.Add($"{name}\n{details}");
                break;
        }
    }

    // Compared by method, because the cases of some theories are known only when they run.
    private void AddTestsWithoutResult()
    {
        foreach (var method in ReadLines("listed").Select(GetMethod))
        {
            if (!_reportedMethods.Remove(method))
                _failures.Add($"{method}: never completed");
        }
    }

    private string[] ReadLines(string extension) => File.Exists($"{_path}.{extension}") ? File.ReadAllLines($"{_path}.{extension}") : [];

    private static string GetMethod(string test) => test.Split('(', '<')[0];
}
