using Cluster.Model;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using Libp2p;
using Metadata = Cluster.Model.Metadata;

namespace Cluster.Contracts.Tests;

public sealed class PinMapperTests
{
    private static readonly Cid Content = Cid.Parse("QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn");
    private static readonly PeerId Peer = PeerId.Parse("12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M");

    private static readonly PinOptions Options = new()
    {
        Replication = new ReplicationFactors(2, 3),
        Name = "näme",
        Mode = PinMode.Direct,
        ShardSize = 7,
        UserAllocations = [Peer],
        ExpireAt = GoTime.FromUnix(4_000_000_000, 5),
        Metadata = Metadata.From([new("k", "v"), new("l", "")]),
        PinUpdate = Content,
        Base = Content,
        BaseName = "earlier",
        BaseRule = new() { Replication = new(1, 2) },
        HasDefaultName = true,
        Origins = [Multiaddr.Parse($"/ip4/192.0.2.1/tcp/4001/p2p/{Peer}")],
    };

    [Fact]
    public void Every_pin_option_is_converted_in_both_directions()
    {
        // A new option fails here until the options above, the message and the mapper have it.
        Assert.All(
            typeof(PinOptions).GetProperties().Where(static property => property.CanWrite),
            static property => Assert.NotEqual(property.GetValue(PinOptions.Default), property.GetValue(Options)));
        var message = Options.ToMessage();
        Assert.All(V1.PinOptions.Descriptor.Fields.InFieldNumberOrder(), field => Assert.Contains($"\"{field.JsonName}\"", JsonFormatter.Default.Format(message), StringComparison.Ordinal));
        Assert.Equal(Text(Options), Text(V1.PinOptions.Parser.ParseFrom(message.ToByteArray()).ToModel()));
    }

    [Fact]
    public void Options_that_a_client_does_not_send_are_the_defaults()
    {
        Assert.Equal(PinOptions.Default, ((V1.PinOptions?)null).ToModel());
        Assert.Equal(PinOptions.Default, new V1.PinOptions().ToModel());
    }

    [Fact]
    public void An_expiry_at_the_Unix_epoch_is_kept_so_that_it_can_be_rejected()
    {
        var options = (Options with { ExpireAt = GoTime.FromUnix(0) }).ToMessage().ToModel();
        Assert.Equal(GoTime.FromUnix(0), options.ExpireAt);
        Assert.False(options.ExpireAt.IsZero);
    }

    [Fact]
    public void The_preset_of_an_adder_sets_the_type_and_the_allocations()
    {
        var shard = new Pin { Cid = Content, Type = PinType.Shard, MaxDepth = 1, Reference = Content, Allocations = [Peer], Options = Options with { Mode = PinMode.Recursive } };
        var pin = new V1.PinRequest { Cid = shard.Cid.ToByteString(), Preset = shard.ToMessage() }.ToModel();
        Assert.Equal(ApiJsonWriter.ToText(shard, ApiJsonWriter.Write), ApiJsonWriter.ToText(pin, ApiJsonWriter.Write));
    }

    [Fact]
    public void A_request_without_a_preset_is_a_data_pin_with_the_depth_of_its_mode()
    {
        var pin = new V1.PinRequest { Cid = Content.ToByteString(), Options = Options.ToMessage() }.ToModel();
        Assert.Equal((Content, PinType.Data, PinDepth.Direct), (pin.Cid, pin.Type, pin.MaxDepth));
        Assert.False(new V1.PinRequest().ToModel().Cid.IsDefined);
    }

    [Fact]
    public void Invalid_values_are_rejected_with_the_reason()
    {
        Assert.StartsWith("invalid peer ID: ", Error(new V1.PinOptions { UserAllocations = { ByteString.CopyFrom(1) } }), StringComparison.Ordinal);
        Assert.StartsWith("invalid pin_update: ", Error(new V1.PinOptions { PinUpdate = ByteString.CopyFrom(9, 9) }), StringComparison.Ordinal);
        Assert.StartsWith("invalid multiaddress: ", Error(new V1.PinOptions { Origins = { ByteString.CopyFrom(255) } }), StringComparison.Ordinal);
        Assert.Equal(
            "multiaddress does not contain peer ID: /ip4/192.0.2.1/tcp/1",
            Error(new V1.PinOptions { Origins = { Multiaddr.Parse("/ip4/192.0.2.1/tcp/1").ToByteString() } }));
        Assert.Equal("the options of the pin are larger than 1048576 bytes", Error(new V1.PinOptions { Name = new string('x', PinMapper.MaxOptionsBytes) }));
    }

    [Fact]
    public void The_status_of_a_pin_has_the_fields_that_its_peers_share()
    {
        var pin = Pin.WithOptions(Content, Options) with { Allocations = [Peer], Timestamp = GoTime.FromUnix(5) };
        var message = pin.ToMessage();
        var expected = new V1.GlobalPinInfo { Cid = message.Cid, Name = "näme", Created = new V1.Time { Seconds = 5 }, InPinset = true };
        expected.Allocations.Add(message.Allocations);
        expected.Origins.Add(message.Options.Origins);
        expected.Metadata.Add(message.Options.Metadata);
        Assert.Equal(expected, pin.ToGlobalPinInfo());
    }

    private static string Text(PinOptions options) => ApiJsonWriter.ToText(options, ApiJsonWriter.Write);

    private static string Error(V1.PinOptions options)
    {
        var error = Assert.Throws<RpcException>(() => options.ToModel());
        Assert.Equal(StatusCode.InvalidArgument, error.StatusCode);
        return error.Status.Detail;
    }
}
