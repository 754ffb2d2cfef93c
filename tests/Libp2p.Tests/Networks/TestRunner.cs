using Xunit.Runner.InProc.SystemConsole;

namespace Cluster.Testing;

/// <summary>The runner of xunit, for a test project whose program also has another job.</summary>
internal static class TestRunner
{
    /// <summary>Returns whether the arguments are those of xunit, which begin with an option or a response file.</summary>
    public static bool IsCalledWith(string[] args) => args is [['-' or '@', ..], ..];

    public static int Run(string[] args) => ConsoleRunner.Run(args).GetAwaiter().GetResult();
}
