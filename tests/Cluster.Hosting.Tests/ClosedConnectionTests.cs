using System.Net;
using System.Net.Sockets;
using System.Reflection;
using Cluster.Hosting.Clients;
using Google.Protobuf.Reflection;

namespace Cluster.Hosting.Tests;

public class ClosedConnectionTests
{
    private const string Idempotent = "http://localhost/ipfscluster.v1.Cluster/Id";

    [Fact]
    public async Task A_unary_call_on_a_connection_that_is_just_closed_is_sent_again()
    {
        using var closing = new FailFirstRequestHandler(new HttpProtocolException(0, "closed", null));
        using var invoker = new HttpMessageInvoker(new ConnectionRetryHandler(closing));
        using var request = new HttpRequestMessage(HttpMethod.Post, Idempotent) { Content = new PushUnaryContentOfTest() };
        using var response = await invoker.SendAsync(request, CancellationToken.None);
        Assert.Equal((HttpStatusCode.OK, 2), (response.StatusCode, closing.Requests));
    }

    [Fact]
    public async Task A_unary_call_on_a_connection_that_breaks_is_sent_again()
    {
        using var breaking = new FailFirstRequestHandler(new IOException("broken pipe"));
        using var invoker = new HttpMessageInvoker(new ConnectionRetryHandler(breaking));
        using var request = new HttpRequestMessage(HttpMethod.Post, Idempotent) { Content = new PushUnaryContentOfTest() };
        using var response = await invoker.SendAsync(request, CancellationToken.None);
        Assert.Equal((HttpStatusCode.OK, 2), (response.StatusCode, breaking.Requests));
    }

    [Fact]
    public async Task A_unary_call_on_a_connection_that_breaks_as_soon_as_it_is_made_is_sent_again()
    {
        using var breaking = new FailFirstRequestHandler(new SocketException((int)SocketError.NotConnected));
        using var invoker = new HttpMessageInvoker(new ConnectionRetryHandler(breaking));
        using var request = new HttpRequestMessage(HttpMethod.Post, Idempotent) { Content = new PushUnaryContentOfTest() };
        using var response = await invoker.SendAsync(request, CancellationToken.None);
        Assert.Equal((HttpStatusCode.OK, 2), (response.StatusCode, breaking.Requests));
    }

    [Fact]
    public async Task Another_call_fails_as_an_unreachable_service_does()
    {
        using var closing = new FailFirstRequestHandler(new HttpProtocolException(0, "closed", null));
        using var invoker = new HttpMessageInvoker(new ConnectionRetryHandler(closing));
        using var request = new HttpRequestMessage(HttpMethod.Post, Idempotent) { Content = new ByteArrayContent([1]) };
        var error = await Assert.ThrowsAsync<HttpRequestException>(() => invoker.SendAsync(request, CancellationToken.None));
        Assert.Equal(1, closing.Requests);
        Assert.Equal(SocketError.ConnectionReset, Assert.IsType<SocketException>(error.InnerException).SocketErrorCode);
    }

    [Fact]
    public async Task A_failed_connection_names_the_socket_of_the_service_and_no_port()
    {
        var refusal = new SocketException((int)SocketError.ConnectionRefused);
        using var refusing = new SocketsHttpHandler { UseProxy = false, ConnectCallback = (_, _) => throw refusal };
        using var invoker = new HttpMessageInvoker(new ConnectionRetryHandler(refusing, "/run/monitor.sock"));
        using var request = new HttpRequestMessage(HttpMethod.Post, Idempotent) { Content = new ByteArrayContent([1]) };
        var error = await Assert.ThrowsAsync<HttpRequestException>(() => invoker.SendAsync(request, CancellationToken.None));
        Assert.Equal("cannot connect to the socket /run/monitor.sock.", error.Message);
        Assert.Same(refusal, error.InnerException);
    }

    [Fact]
    public async Task A_call_that_is_not_idempotent_is_sent_once()
    {
        using var breaking = new FailFirstRequestHandler(new IOException("broken pipe"));
        using var invoker = new HttpMessageInvoker(new ConnectionRetryHandler(breaking));
        using var request = new HttpRequestMessage(HttpMethod.Post, "http://localhost/ipfscluster.api.v1.UserService/CreateKey") { Content = new PushUnaryContentOfTest() };
        await Assert.ThrowsAsync<HttpRequestException>(() => invoker.SendAsync(request, CancellationToken.None));
        Assert.Equal(1, breaking.Requests);
    }

    [Fact]
    public void Every_name_that_is_marked_idempotent_exists()
    {
        var services = typeof(Contracts.KeySecret).Assembly.GetTypes().Select(type => type.GetProperty("Descriptor", BindingFlags.Public | BindingFlags.Static))
            .Where(property => property?.PropertyType == typeof(ServiceDescriptor)).Select(property => (ServiceDescriptor)property!.GetValue(null)!).ToArray();
        Assert.Empty(IdempotentMethods.Services.Except(services.Select(service => service.FullName)));
        Assert.Empty(IdempotentMethods.Methods.Except(services.SelectMany(service => service.Methods, (service, method) => $"{service.FullName}/{method.Name}")));
    }

    [Fact]
    public async Task A_protocol_error_is_returned_unchanged()
    {
        using var closing = new FailFirstRequestHandler(new HttpProtocolException(2, "a fault", null));
        using var invoker = new HttpMessageInvoker(new ConnectionRetryHandler(closing));
        using var request = new HttpRequestMessage(HttpMethod.Post, Idempotent) { Content = new PushUnaryContentOfTest() };
        var error = await Assert.ThrowsAsync<HttpRequestException>(() => invoker.SendAsync(request, CancellationToken.None));
        Assert.IsType<HttpProtocolException>(error.InnerException);
        Assert.Equal(1, closing.Requests);
    }

    /// <summary>Fails the first request and responds from the second on.</summary>
    private sealed class FailFirstRequestHandler(Exception cause) : HttpMessageHandler
    {
        public int Requests { get; private set; }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) => ++Requests == 1
            ? throw (cause is SocketException ? cause : new HttpRequestException(HttpRequestError.Unknown, cause.Message, cause))
            : Task.FromResult(new HttpResponseMessage(HttpStatusCode.OK));
    }

    /// <summary>Named as the content that the gRPC client sends for unary calls.</summary>
    private sealed class PushUnaryContentOfTest : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) => Task.CompletedTask;

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
