using System.Reflection;
using Google.Protobuf.Reflection;
using Grpc.Core;

namespace Cluster.Hosting.Server;

/// <summary>The generated code of a gRPC service. Its attribute keeps the methods that are used here in a native program.</summary>
internal sealed class ServiceBinding
{
    private readonly BindServiceMethodAttribute _attribute;

    public ServiceBinding(Type type)
    {
        Type = type;
        _attribute = type.GetCustomAttribute<BindServiceMethodAttribute>()
            ?? throw new InvalidOperationException($"{type.Name} does not derive from the base class of a gRPC service");
        Bind(null, method =>
        {
            Methods.Add(method);
            return false;
        });
    }

    /// <summary>The class that implements the service.</summary>
    public Type Type { get; }

    public List<IMethod> Methods { get; } = [];

    /// <summary>Returns the descriptor. The first call builds those of all messages, which only reflection needs.</summary>
    public ServiceDescriptor GetDescriptor() => (ServiceDescriptor)_attribute.BindType.GetMethod("get_Descriptor")!.Invoke(null, null)!;

    /// <summary>Binds one method to the object that serves it.</summary>
    public UntypedBinder.Binding Bind(string name, object service) => Bind(service, method => method.Name == name)[0];

    private List<UntypedBinder.Binding> Bind(object? service, Func<IMethod, bool> isWanted)
    {
        var binder = new UntypedBinder();
        _attribute.BindType.GetMethod(_attribute.BindMethodName, [typeof(ServiceBinderBase), Type])!
            .Invoke(null, [new FilteringServiceBinder(binder, isWanted), service]);
        return binder.Bindings;
    }
}
