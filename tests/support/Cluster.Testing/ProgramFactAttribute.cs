using Xunit;

namespace Cluster.Testing;

/// <summary>A test that needs programs which <c>./test</c> installs, named by their path or found in <c>PATH</c>.</summary>
public sealed class ProgramFactAttribute : FactAttribute
{
    public ProgramFactAttribute(params string[] programs)
    {
        var folders = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator);
        if (Array.Find(programs, program => !folders.Any(folder => File.Exists(Path.Combine(folder, program)))) is { } missing)
            Skip = $"Needs {missing}.";
    }
}
