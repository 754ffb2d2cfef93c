using Grpc.Core;

namespace Cluster.Contracts.Tests;

public sealed class ErrorCauseTests
{
    [Fact]
    public void A_cause_travels_under_the_name_that_the_contract_gives_it() =>
        Assert.All(CausesReflection.Descriptor.EnumTypes[0].Values.Skip(1), value =>
        {
            var name = value.Name["ERROR_CAUSE_".Length..];
            Assert.Equal(name, ((ErrorCause)value.Number).ToName());
            Assert.Equal((ErrorCause)value.Number, ErrorCauses.Parse(name));
        });

    [Fact]
    public void The_cause_outranks_the_text_and_survives_a_batch()
    {
        var error = new Status(StatusCode.PermissionDenied, "pin is not part of the pinset").ToException(ErrorCause.QuotaExceeded);

        Assert.Equal(ErrorCause.QuotaExceeded, error.GetCause());
        Assert.Equal(ErrorCause.QuotaExceeded, error.ToItemError().ToException().GetCause());
    }

    [Fact]
    public void The_unknown_cause_of_a_newer_peer_is_not_guessed_from_its_text() =>
        Assert.Equal(ErrorCause.Unspecified, ErrorCauses.Resolve("OF_THE_FUTURE", "quota exceeded: too much"));

    [Theory]
    [InlineData("pin is not part of the pinset", ErrorCause.NotPinned)]
    [InlineData("could not read the shards: pin is not part of the pinset", ErrorCause.Unspecified)]
    [InlineData("forbidden: an administrator has denied the CID bafkqaaa", ErrorCause.CidDenied)]
    [InlineData("forbidden: the role read does not allow this request", ErrorCause.Forbidden)]
    [InlineData("quota exceeded: ann has 3 of 3 pins", ErrorCause.QuotaExceeded)]
    [InlineData("write /data: disk quota exceeded: try later", ErrorCause.Unspecified)]
    [InlineData("there is no site \"chunker \"", ErrorCause.Unspecified)]
    [InlineData("peer \"two\" is full: its IPFS daemon uses 2 GB and may use 2 GB.", ErrorCause.PeerFull)]
    [InlineData("Post \"http://127.0.0.1:5001/api/v0/id\": dial tcp: connect: connection refused", ErrorCause.IpfsUnreachable)]
    [InlineData("failed to dial: failed to dial X: connect: connection refused", ErrorCause.PeerUnreachable)]
    [InlineData("context canceled", ErrorCause.Unspecified)]
    public void An_error_without_a_cause_is_read_as_that_of_an_older_peer(string message, ErrorCause cause) =>
        Assert.Equal(cause, new RpcException(new Status(StatusCode.Unknown, message)).GetCause());

    [Theory]
    [InlineData("context canceled", ErrorCause.FetchStalled)]
    [InlineData("the item should be pinned but it is not", ErrorCause.CopyLost)]
    [InlineData("write /data/blocks/x: no space left on device", ErrorCause.DiskFull)]
    [InlineData("", ErrorCause.Unspecified)]
    public void The_status_of_a_copy_has_causes_of_its_own(string error, ErrorCause cause) =>
        Assert.Equal(cause, OlderPeerErrors.RecognizeStatus(error));
}
