using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Xml;
using System.Xml.Linq;

namespace Libp2p.PortMapping;

/// <summary>Asks a router for port mappings by UPnP (Internet Gateway Device, versions 1 and 2).</summary>
/// <param name="local">This machine's address towards the router.</param>
/// <param name="gateway">The router; devices at other addresses are not asked.</param>
/// <param name="time">Clock.</param>
internal sealed class UpnpClient(IPAddress local, IPAddress gateway, TimeProvider time) : IPortMappingClient
{
    private const int MaxDescription = 1 << 20;
    private static readonly IPEndPoint Group = new(IPAddress.Parse("239.255.255.250"), 1900);
    private static readonly TimeSpan SearchTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);
    private static readonly string[] Devices = ["urn:schemas-upnp-org:device:InternetGatewayDevice:1", "urn:schemas-upnp-org:device:InternetGatewayDevice:2"];

    private (Uri Control, string Type)? _service;

    public string Name => "UPnP";

    public async Task<PortMap?> MapAsync(int port, TimeSpan lifetime, CancellationToken cancellationToken)
    {
        _service ??= await FindAsync(cancellationToken);
        if (_service is null || await CallAsync("GetExternalIPAddress", [], cancellationToken) is not { } answer) return null;
        string? text = answer.Descendants().FirstOrDefault(e => e.Name.LocalName == "NewExternalIPAddress")?.Value;
        if (!IPAddress.TryParse(text, out var external)) return null;
        (string, string)[] arguments =
        [
            ("NewRemoteHost", ""), ("NewExternalPort", Text(port)), ("NewProtocol", "TCP"), ("NewInternalPort", Text(port)), ("NewInternalClient", local.ToString()),
            ("NewEnabled", "1"), ("NewPortMappingDescription", "libp2p"), ("NewLeaseDuration", Text((int)lifetime.TotalSeconds)),
        ];
        return await CallAsync("AddPortMapping", arguments, cancellationToken) is null ? null : new PortMap(new IPEndPoint(external, port), lifetime);
    }

    public async Task UnmapAsync(int port, CancellationToken cancellationToken)
    {
        if (_service is null) return;
        await CallAsync("DeletePortMapping", [("NewRemoteHost", ""), ("NewExternalPort", Text(port)), ("NewProtocol", "TCP")], cancellationToken);
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>Finds the router's service for connections.</summary>
    private async Task<(Uri, string)?> FindAsync(CancellationToken cancellationToken)
    {
        using var limit = new CancellationTokenSource(SearchTimeout, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            socket.Bind(new IPEndPoint(local, 0));
            socket.SetSocketOption(SocketOptionLevel.IP, SocketOptionName.MulticastInterface, local.GetAddressBytes());
            socket.SetSocketOption(SocketOptionLevel.IP, SocketOptionName.MulticastTimeToLive, 2);
            foreach (string device in Devices)
            {
                string search = $"M-SEARCH * HTTP/1.1\r\nHOST: {Group}\r\nMAN: \"ssdp:discover\"\r\nMX: 1\r\nST: {device}\r\n\r\n";
                await socket.SendToAsync(Encoding.ASCII.GetBytes(search), SocketFlags.None, Group, both.Token);
            }
            var buffer = new byte[2048];
            while (true)
            {
                var received = await socket.ReceiveFromAsync(buffer, SocketFlags.None, new IPEndPoint(IPAddress.Any, 0), both.Token);
                if (!((IPEndPoint)received.RemoteEndPoint).Address.Equals(gateway)) continue;
                if (LocationIn(Encoding.ASCII.GetString(buffer, 0, received.ReceivedBytes)) is { } location && await DescribeAsync(location, both.Token) is { } found) return found;
            }
        }
        catch (Exception e) when (e is SocketException || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            return null;
        }
    }

    /// <summary>Returns the address of a device description, if it is at the router.</summary>
    private Uri? LocationIn(string answer)
    {
        const string name = "LOCATION:";
        string? line = answer.Split("\r\n").FirstOrDefault(l => l.StartsWith(name, StringComparison.OrdinalIgnoreCase));
        return Uri.TryCreate(line?[name.Length..].Trim(), UriKind.Absolute, out var location) && IsAtGateway(location) ? location : null;
    }

    private bool IsAtGateway(Uri uri) => uri.Scheme == Uri.UriSchemeHttp && IPAddress.TryParse(uri.Host, out var host) && host.Equals(gateway);

    private async Task<(Uri, string)?> DescribeAsync(Uri location, CancellationToken cancellationToken)
    {
        if (await SendAsync(new HttpRequestMessage(HttpMethod.Get, location), cancellationToken) is not { } description) return null;
        foreach (var service in description.Descendants().Where(e => e.Name.LocalName == "service"))
        {
            string type = Child(service, "serviceType");
            if (!type.Contains(":WANIPConnection:", StringComparison.Ordinal) && !type.Contains(":WANPPPConnection:", StringComparison.Ordinal)) continue;
            if (Uri.TryCreate(location, Child(service, "controlURL"), out var control) && IsAtGateway(control)) return (control, type);
        }
        return null;
    }

    private static string Child(XElement element, string name) => element.Elements().FirstOrDefault(e => e.Name.LocalName == name)?.Value.Trim() ?? "";

    private async Task<XDocument?> CallAsync(string action, (string Name, string Value)[] arguments, CancellationToken cancellationToken)
    {
        var (control, type) = _service!.Value;
        XNamespace soap = "http://schemas.xmlsoap.org/soap/envelope/", target = type;
        var body = new XElement(
            soap + "Envelope", new XAttribute(XNamespace.Xmlns + "s", soap), new XAttribute(soap + "encodingStyle", "http://schemas.xmlsoap.org/soap/encoding/"),
            new XElement(soap + "Body", new XElement(target + action, new XAttribute(XNamespace.Xmlns + "u", target), arguments.Select(a => new XElement(a.Name, a.Value)))));
        var request = new HttpRequestMessage(HttpMethod.Post, control) { Content = new StringContent($"<?xml version=\"1.0\"?>{body}", Encoding.UTF8, "text/xml") };
        request.Headers.Add("SOAPAction", $"\"{type}#{action}\"");
        return await SendAsync(request, cancellationToken);
    }

    /// <summary>Sends a request; null if it fails.</summary>
    private async Task<XDocument?> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        using var limit = new CancellationTokenSource(RequestTimeout, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        // A router does not lead elsewhere, and no proxy leads to it.
        using var client = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false }) { MaxResponseContentBufferSize = MaxDescription };
        try
        {
            using (request)
            using (var response = await client.SendAsync(request, both.Token))
            {
                if (!response.IsSuccessStatusCode) return null;
                using var text = new StringReader(await response.Content.ReadAsStringAsync(both.Token));
                using var reader = XmlReader.Create(text, new XmlReaderSettings { DtdProcessing = DtdProcessing.Prohibit, XmlResolver = null });
                return XDocument.Load(reader);
            }
        }
        catch (Exception e) when (e is HttpRequestException or XmlException || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            return null;
        }
    }
}
