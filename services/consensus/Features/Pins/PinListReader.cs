using System.Text;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.PublicApi;
using Lists = Cluster.Model.PinLists;

namespace Cluster.Consensus.Pins;

/// <summary>Reads a list of pins for clients that have no parser of their own, such as the console. Does no I/O.</summary>
internal static class PinListReader
{
    private const int MaxBytes = 2 << 20;

    public static ParsePinListResponse Read(ParsePinListRequest request)
    {
        if (Encoding.UTF8.GetByteCount(request.Text) > MaxBytes)
            throw Invalid("the list is larger than 2 MiB; split it, or use \"ipfs-cluster-ctl pin add --from\"");
        var format = request.Format switch
        {
            PinListFormat.Unspecified => Lists.PinListFormat.Detected,
            PinListFormat.Names => Lists.PinListFormat.Names,
            PinListFormat.PinLs => Lists.PinListFormat.PinLs,
            _ => throw ApiStatus.InvalidArgument("format", "it is unknown"),
        };
        try
        {
            var none = new Model.PinOptions();
            var items = Lists.PinListParser.Parse(request.Text, format);
            return new() { Requests = { items.Select(item => item.ToRequest(none, isModeGiven: false)) } };
        }
        catch (Lists.UnclearFormatException error)
        {
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, $"{error.Message}. Choose the format of the list");
        }
        catch (FormatException error)
        {
            throw Invalid(error.Message);
        }
    }

    private static ClusterException Invalid(string text) => new(ClusterErrorKind.InvalidArgument, text);
}
