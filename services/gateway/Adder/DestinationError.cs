using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.IpfsUploads;
using Grpc.Core;

namespace Cluster.Gateway.Adder;

/// <summary>The reason why a peer has not stored the blocks of an add.</summary>
internal sealed record DestinationError(string Reason, ErrorCause Cause = ErrorCause.Unspecified)
{
    /// <summary>The state of a peer that was only slow, and can still fetch the blocks.</summary>
    public static DestinationError Dropped { get; } = new("it was too slow to wait for");

    /// <summary>Damage and a lack of space are the causes that the sender can do something about.</summary>
    private static readonly ErrorCause[] Reported = [ErrorCause.CopyNotHealed, ErrorCause.PeerFull, ErrorCause.DiskFull];

    /// <summary>Reads the error of another service or peer. Only an older one leaves its cause to be told from the text.</summary>
    public static DestinationError FromMessage(ItemError error) =>
        new(error.Message, error.Cause.Length > 0 ? ErrorCauses.Parse(error.Cause) : OlderPeerErrors.RecognizeUpload(error.Message));

    public static DestinationError FromException(Exception error) =>
        error is RpcException call ? FromMessage(call.ToItemError()) : new(error.Message, KuboCauses.Get(error));

    /// <summary>Returns the cause of an add that has failed because of these errors.</summary>
    public static ErrorCause ChooseCause(IEnumerable<DestinationError> errors) =>
        Reported.Intersect(errors.Select(static error => error.Cause)).FirstOrDefault();
}
