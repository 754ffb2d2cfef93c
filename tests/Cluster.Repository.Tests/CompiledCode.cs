using System.Text.RegularExpressions;
using Mono.Cecil;

namespace Cluster.Repository.Tests;

/// <summary>The strings and methods that the compiled programs and libraries use.</summary>
internal static partial class CompiledCode
{
    public static IReadOnlyList<Use> Uses { get; } =
    [
        .. RepositoryFiles.Projects.Where(static path => ProductProject().IsMatch(path) && File.Exists(GetAssembly(path)))
            .SelectMany(ReadUses),
    ];

    private static string GetAssembly(string project)
    {
        var name = AssemblyName().Match(RepositoryFiles.Read(project)).Groups[1];
        return Path.Combine(AppContext.BaseDirectory, $"{(name.Success ? name.Value : Path.GetFileNameWithoutExtension(project))}.dll");
    }

    private static IEnumerable<Use> ReadUses(string project)
    {
        using var module = ModuleDefinition.ReadModule(GetAssembly(project));
        foreach (var method in module.GetTypes().SelectMany(static type => type.Methods).Where(static method => method.HasBody))
        {
            // The compiler moves lambdas and asynchronous methods into nested types, and keeps the method's name in angle brackets.
            var written = WrittenName().Match(method.DeclaringType.Name + method.Name).Groups[1];
            var type = method.DeclaringType.FullName.Split('/')[0];
            var caller = $"{type}.{(written.Success ? written.Value : method.Name)}";
            foreach (var instruction in method.Body.Instructions.Where(static each => each.Operand is string or MethodReference))
                yield return new(project, type, caller, instruction.Operand);
        }
    }

    [GeneratedRegex(@"^(services|libs|cli)/.*\.csproj$")]
    private static partial Regex ProductProject();

    [GeneratedRegex("<AssemblyName>(.*)</AssemblyName>")]
    private static partial Regex AssemblyName();

    [GeneratedRegex(@"<(\w+)>")]
    private static partial Regex WrittenName();

    public sealed record Use(string Project, string Type, string Caller, object Operand);
}
