namespace Cluster.Fuzzing;

/// <summary>
/// A fuzz target for a parser. It returns for valid input and for input that the parser rejects with its documented exceptions. Any other exception (index out
/// of range, overflow, out of memory) or a hang is a bug.
/// </summary>
/// <remarks>
/// Targets are static methods <c>void Fuzz(ReadOnlySpan&lt;byte&gt;)</c>, one class per parser, in a folder named after the library. Coverage-guided fuzzers can
/// call them directly; <see cref="FuzzRunner"/> runs them briefly in tests.
/// </remarks>
public delegate void FuzzTarget(ReadOnlySpan<byte> input);
