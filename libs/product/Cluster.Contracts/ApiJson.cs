using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Cluster.Contracts;

/// <summary>The JSON form of the public API, as its server and its clients share it.</summary>
public static class ApiJson
{
    /// <summary>The beginning of all paths.</summary>
    public const string PathPrefix = "/api/v1/";

    /// <summary>The formatter. It writes default values, so that scripts find every field.</summary>
    public static JsonFormatter Formatter { get; } = new(JsonFormatter.Settings.Default
        .WithFormatDefaultValues(true)
        .WithTypeRegistry(TypeRegistry.FromFiles(Google.Rpc.ErrorDetailsReflection.Descriptor)));

    /// <summary>Returns the path to which the whole request of a method can be posted, whatever its HTTP rule is.</summary>
    public static string GetCallPath(MethodDescriptor method) => $"{PathPrefix}{method.Service.Name}/{method.Name}";
}
