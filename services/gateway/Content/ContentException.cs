using Cluster.Web.Routing;

namespace Cluster.Gateway.Content;

/// <summary>An error of the content gateway itself, with the status and the text that the reader gets.</summary>
internal sealed class ContentException(int status, string message) : Exception(message)
{
    public int Status => status;

    /// <summary>Whether a holder has failed with <see cref="Holders.HolderFault.Indirect"/>.</summary>
    public bool HasIndirectHolder { get; init; }

    /// <summary>Whether a holder has the content, but may not be asked for its CAR.</summary>
    public bool HasHolderWithoutCar { get; init; }

    public static ContentException CreateDenied() => new(410, ErrorRoute.DeniedMessage);
}
