using System.Reflection;
using Cluster.Contracts;
using Cluster.Gateway.PublicApi;
using Google.Protobuf.Reflection;
using Grpc.Health.V1;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Gateway.Tests.PublicApi;

public sealed class MethodTableTests
{
    [Fact]
    public void Every_public_method_has_a_line_and_every_line_has_a_method()
    {
        var methods = typeof(ApiMethodTable).Assembly.GetTypes()
            .Select(type => type.GetProperty("Descriptor", BindingFlags.Public | BindingFlags.Static))
            .Where(property => property?.PropertyType == typeof(ServiceDescriptor))
            .Select(property => (ServiceDescriptor)property!.GetValue(null)!)
            .Where(service => service.FullName.StartsWith(ApiMethodTable.PackagePrefix, StringComparison.Ordinal))
            .SelectMany(service => service.Methods, (service, method) => $"{service.Name}/{method.Name}");

        Assert.Equal(methods.Order(StringComparer.Ordinal), ApiMethodTable.Methods.Keys.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void A_method_without_a_permission_is_not_served()
    {
        var service = new ApiService(Health.Descriptor, binder => Health.BindService(binder, new FakeHealth()));

        var error = Assert.Throws<InvalidOperationException>(new ApiMethodBinder(service, NullLogger.Instance, default).Bind);

        Assert.Contains("has no valid permission in methods.json", error.Message);
    }

    private sealed class FakeHealth : Health.HealthBase;
}
