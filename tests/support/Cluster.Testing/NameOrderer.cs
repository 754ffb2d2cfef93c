using Xunit.v3;

namespace Cluster.Testing;

/// <summary>
/// Runs the tests of a collection in the order of their names. The order of xunit depends on the path of the clone, so tests that share a
/// fixture and disturb each other would fail on one machine alone.
/// </summary>
public sealed class NameOrderer : ITestClassOrderer, ITestMethodOrderer, ITestCaseOrderer
{
    IReadOnlyCollection<T?> ITestClassOrderer.OrderTestClasses<T>(IReadOnlyCollection<T?> testClasses)
        where T : default =>
        [.. testClasses.OrderBy(static each => each?.TestClassName, StringComparer.Ordinal)];

    IReadOnlyCollection<T?> ITestMethodOrderer.OrderTestMethods<T>(IReadOnlyCollection<T?> testMethods)
        where T : default =>
        [.. testMethods.OrderBy(static each => each?.MethodName, StringComparer.Ordinal)];

    IReadOnlyCollection<T> ITestCaseOrderer.OrderTestCases<T>(IReadOnlyCollection<T> testCases) =>
        [.. testCases.OrderBy(static each => each.TestCaseDisplayName, StringComparer.Ordinal)];
}
