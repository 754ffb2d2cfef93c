using System.Buffers;
using System.Globalization;
using Cluster.Gateway.Adder;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Gateway.Rest;
using Cluster.Model;
using Ipld;

namespace Cluster.Gateway.IpfsProxy;

/// <summary><c>add</c>: the upload is added to the cluster.</summary>
internal sealed class AddCommand(ServiceClients peer, AddEndpoint adder, ImportSettingsReader settings)
{
    public async ValueTask AddAsync(RequestContext exchange)
    {
        if (!MultipartReader.TryGetBoundary(exchange.RequestHeaders.ContentType, out string boundary, out string error))
            throw new ProxyException(500, $"error reading request: {error}");
        ImportSettings defaults = await settings.ReadAsync(exchange);
        AddParameters parameters = KuboAddOptions.Parse(exchange.Query, defaults, GoTime.Now(peer.Time));
        MultibaseEncoding? encoding = exchange.Query.GetBase("cid-base");
        bool upgrades = exchange.Query.GetFlag("upgrade-cidv0-in-output") ?? encoding is not null;
        await adder.AddAsync(exchange, parameters, boundary, (output, added) => Write(output, added, encoding, upgrades));
    }

    private static void Write(IBufferWriter<byte> output, AddedOutput added, MultibaseEncoding? encoding, bool upgrades)
    {
        var json = new GoJsonWriter(output);
        json.Raw("{\"Name\":"u8);
        json.String(added.Name);
        if (added.Cid.IsDefined)
        {
            json.Raw(",\"Hash\":"u8);
            json.String((upgrades ? added.Cid.ToV1() : added.Cid).ToString(encoding ?? MultibaseEncoding.Base32));
        }

        if (added.Bytes > 0)
        {
            json.Raw(",\"Bytes\":"u8);
            json.Number(added.Bytes);
        }

        if (added.Size > 0)
        {
            json.Raw(",\"Size\":"u8);
            json.String(added.Size.ToString(CultureInfo.InvariantCulture));
        }

        json.Raw((byte)'}');
        json.Flush();
    }
}
