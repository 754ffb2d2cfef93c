namespace Cluster.Gateway.PublicApi.Uploads;

/// <summary>Marks a request to an upload URL. Its sender acts with a key that it does not hold.</summary>
/// <param name="SeesExistingPins">Whether the signer lets it learn which of the uploaded roots were pinned already.</param>
internal sealed record Visitor(bool SeesExistingPins);
