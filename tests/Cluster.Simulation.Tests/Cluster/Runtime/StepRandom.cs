using System.Security.Cryptography;
using System.Text;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// Makes the choices of users, operators and faults. Each step of a run has a generator of its own, so it chooses the same peer and the
/// same options when the <see cref="Shrinker"/> leaves out other steps.
/// </summary>
internal sealed class StepRandom(int seed) : Random
{
    private readonly AsyncLocal<Random?> _step = new();
    private readonly Random _outsideSteps = Derive(seed, "choices");

    private Random Current => _step.Value ?? _outsideSteps;

    /// <summary>Creates a generator for one purpose. The seed is hashed, because neighboring seeds give related sequences.</summary>
    public static Random Derive(int seed, string purpose) =>
        new(BitConverter.ToInt32(SHA256.HashData(Encoding.UTF8.GetBytes($"{seed} {purpose}"))));

    /// <summary>Runs a step, and everything that it starts, with the generator of its number.</summary>
    public async Task RunAsync(int number, Func<Task> step)
    {
        _step.Value = Derive(seed, $"step {number}");
        await step();
    }

    public override int Next() => Current.Next();

    public override int Next(int maxValue) => Current.Next(maxValue);

    public override int Next(int minValue, int maxValue) => Current.Next(minValue, maxValue);

    public override void NextBytes(byte[] buffer) => Current.NextBytes(buffer);

    protected override double Sample() => Current.NextDouble();
}
