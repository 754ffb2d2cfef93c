using System.Reflection;
using System.Text;

namespace Cluster.CommandLine;

/// <summary>Long help texts, kept as files beside the code of a program and embedded in it.</summary>
public static class HelpTexts
{
    /// <summary>Reads a text.</summary>
    /// <param name="program">The assembly that has it.</param>
    /// <param name="name">The name of the resource.</param>
    public static string Get(Assembly program, string name)
    {
        ArgumentNullException.ThrowIfNull(program);
        using var stream = program.GetManifestResourceStream(name) ?? throw new ArgumentException($"There is no text \"{name}\".", nameof(name));
        using var reader = new StreamReader(stream, Encoding.UTF8);
        return reader.ReadToEnd();
    }
}
