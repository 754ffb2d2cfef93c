using System.Text;
using Cluster.Consensus.Links;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Serving;
using Cluster.Contracts;
using Cluster.Fuzzing;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Libp2p;
using Microsoft.Extensions.Logging.Abstractions;
using static Cluster.Consensus.Tests.Users.UserActions;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Tests.Links;

/// <summary>Links of alice. She and bob both keep the content 1, and bob alone keeps the content 2.</summary>
public sealed class SignedLinkTests : IAsyncLifetime
{
    private static readonly ApiKey Key = new(KeySecret.Hash("cmk_1"), Alice.Name, Alice.Created, Alice.Created);

    private readonly TestPeer _peer = new();
    private readonly PrivateKey _issuer = PrivateKey.GenerateEd25519();

    public async ValueTask InitializeAsync()
    {
        foreach (var record in new[] { Alice.ToPin(), Bob.ToPin(), Key.ToPin() })
            await _peer.ForceAsync(record);
        _peer.HaveFreeSpace(0, 1, 2);
        await Alice.PinAsync(_peer, 1);
        await Bob.PinAsync(_peer, 1);
        await Bob.PinAsync(_peer, 2);
    }

    public async ValueTask DisposeAsync() => await _peer.DisposeAsync();

    [Fact]
    public async Task Another_peer_accepts_a_link_for_a_day()
    {
        var token = await CreateAsync(_issuer, path: "a b//ü.pdf/");
        var other = CreatePeer(PrivateKey.GenerateEd25519());

        var verified = await other.VerifyAsync(token, default);
        Assert.Equal(("/a%20b/%C3%BC.pdf", "ü.pdf", Key.Hash), (verified.Terms.Path, verified.Name, verified.KeyHash));
        _peer.Clock.Advance(TimeSpan.FromDays(1));
        Assert.False(await IsValidAsync(token));
    }

    [Fact]
    public async Task A_token_reveals_neither_its_pin_nor_the_directories_on_its_path()
    {
        var link = LinkToken.Parse(await CreateAsync(_issuer, path: "layoffs/a.pdf"))!;

        Assert.Equal((-1, -1), (link.Terms.Span.IndexOf(TestPeer.Cid(1).Bytes), link.Terms.Span.IndexOf("layoffs"u8)));
        Assert.Null(LinkCipher.Decrypt(link.Terms.Span, Key with { Hash = KeySecret.Hash("cmk_2") }));
        Assert.Null(LinkCipher.Decrypt([], Key));
    }

    [Fact]
    public async Task A_link_ends_when_its_user_unpins_although_another_keeps_the_content()
    {
        var token = await CreateAsync(_issuer);
        Assert.True(await IsValidAsync(token));
        await Alice.UnpinAsync(_peer, 1);
        Assert.False(await IsValidAsync(token));
    }

    [Fact]
    public async Task An_administrators_links_outlast_repeated_pins_and_end_with_a_removal()
    {
        var administrator = Alice with { Role = UserRole.Admin };
        await _peer.ForceAsync(administrator.ToPin());
        var tokens = new List<string>();
        for (var night = 0; night < 3; night++)
        {
            await RepeatAsync();
            tokens.Add(await CreateAsync(_issuer, content: 3));
        }

        await RepeatAsync();
        Assert.Equal(3, (await Task.WhenAll(tokens.Select(IsValidAsync))).Count(isValid => isValid));

        await administrator.UnpinAsync(_peer, 3);
        await RepeatAsync();
        await RepeatAsync();
        Assert.DoesNotContain(true, await Task.WhenAll(tokens.Select(IsValidAsync)));

        async Task RepeatAsync()
        {
            _peer.Clock.Advance(TimeSpan.FromSeconds(1));
            await administrator.PinAsync(_peer, 3);
        }
    }

    [Fact]
    public async Task A_users_links_outlast_returns_to_their_version_and_end_with_a_removal()
    {
        var tokens = new List<string>();
        await FollowAsync(3, earlier: 1);
        for (var round = 0; round < 2; round++)
        {
            var id = Alice.FindRequest(_peer, 3)!.Id;
            tokens.Add(await CreateAsync(_issuer, content: 3));
            await FollowAsync(4, earlier: 3);
            await FollowAsync(3, earlier: 4);
            Assert.NotEqual(id, Alice.FindRequest(_peer, 3)!.Id);
        }

        await FollowAsync(3, earlier: 3);
        Assert.DoesNotContain(false, await Task.WhenAll(tokens.Select(IsValidAsync)));

        await Alice.UnpinAsync(_peer, 3);
        await FollowAsync(3, earlier: 4);
        Assert.DoesNotContain(true, await Task.WhenAll(tokens.Select(IsValidAsync)));

        async Task FollowAsync(int version, int earlier)
        {
            _peer.Clock.Advance(TimeSpan.FromSeconds(1));
            var pin = TestPeer.Request(version, new() { Name = "photos", Base = TestPeer.Cid(earlier) });
            var write = _peer.Operations.Owned.PlanPin(Alice.Name, pin, uploadedBytes: 1, followsBase: true);
            await _peer.Operations.WriteAsync(Alice.GetScope(), write, default);
        }
    }

    [Fact]
    public async Task The_latest_link_outlasts_a_repetition_after_an_import_has_dropped_the_first_timestamp()
    {
        var administrator = Alice with { Role = UserRole.Admin };
        await _peer.ForceAsync(administrator.ToPin());
        await administrator.PinAsync(_peer, 3);
        _peer.Clock.Advance(TimeSpan.FromSeconds(1));
        await administrator.PinAsync(_peer, 3);
        var token = await CreateAsync(_issuer, content: 3);

        await _peer.ForceAsync(_peer.State.Find(TestPeer.Cid(3))! with { FirstTimestamp = default });
        _peer.Clock.Advance(TimeSpan.FromSeconds(1));
        await administrator.PinAsync(_peer, 3);

        Assert.True(await IsValidAsync(token));
    }

    [Fact]
    public void The_first_timestamp_is_replicated_and_is_not_restored_with_a_removed_pin()
    {
        var first = GoTime.FromUnix(100);
        var now = GoTime.FromUnix(300);
        var pin = Pin.WithOptions(TestPeer.Cid(3), PinOptions.Default) with { Timestamp = GoTime.FromUnix(200), FirstTimestamp = first };

        Assert.Equal(first, PinProtobuf.Parse(PinProtobuf.ToBytes(pin)).KeptSince);
        Assert.Equal(first, Pinset.Records.PinRecord.Read(Pinset.Records.PinRecord.ToBytes(pin)).KeptSince);
        Assert.Equal(now, Consensus.Undo.RestoreRule.Plan(pin, [], isRequested: false, isNamed: true, now).Pin.KeptSince);
    }

    [Theory]
    [InlineData(UserRole.Pin, UserRole.Pin)]
    [InlineData(UserRole.Admin, UserRole.Admin)]
    [InlineData(UserRole.Read, UserRole.Pin)]
    public async Task A_withdrawn_link_stays_dead_when_its_content_is_pinned_again(UserRole sharer, UserRole pinner)
    {
        await _peer.ForceAsync((Alice with { Role = sharer }).ToPin());
        var user = sharer == pinner ? Alice with { Role = pinner } : Bob;
        await user.PinAsync(_peer, 3);
        var token = await CreateAsync(_issuer, content: 3);
        Assert.True(await IsValidAsync(token));

        await user.UnpinAsync(_peer, 3);
        _peer.Clock.Advance(TimeSpan.FromSeconds(1));
        await user.PinAsync(_peer, 3);

        Assert.False(await IsValidAsync(token));
        Assert.True(await IsValidAsync(await CreateAsync(_issuer, content: 3)));
    }

    [Theory]
    [InlineData(UserRole.Pin)]
    [InlineData(UserRole.Admin)]
    public async Task A_link_outlasts_an_edit_of_its_pin_and_the_pins_of_others(UserRole role)
    {
        var user = Alice with { Role = role };
        await _peer.ForceAsync(user.ToPin());
        await user.PinAsync(_peer, 3);
        var token = await CreateAsync(_issuer, content: 3);

        _peer.Clock.Advance(TimeSpan.FromSeconds(1));
        await Bob.PinAsync(_peer, 3);
        var edit = new Contracts.V1.EditPinRequest { Cid = TestPeer.Cid(3).ToByteString(), Options = new() { Name = "new" } };
        edit.Fields.Add(Contracts.V1.EditPinRequest.Types.Field.Name);
        await new PinEditor(_peer.Operations).EditAsync(user.GetScope(), edit, default);
        await Bob.UnpinAsync(_peer, 3);

        Assert.True(await IsValidAsync(token));
    }

    [Fact]
    public async Task A_link_of_an_older_release_works_without_naming_a_claim()
    {
        var terms = new Contracts.V1.LinkTerms { Cid = TestPeer.Cid(1).ToByteString(), Expires = long.MaxValue };
        Assert.True(await IsValidAsync(LinkToken.Format(CreateSigner(_issuer).Sign(terms, Key))));
    }

    [Fact]
    public async Task A_link_promises_no_more_than_the_pin_of_its_user()
    {
        var end = GoTime.Now(_peer.Clock).Add(GoDuration.FromHours(1));
        await Alice.PinAsync(_peer, 2, new() { ExpireAt = end, Name = "Offer 1/2" });

        var link = await CreatePeer(_issuer).CreateAsync(Key.Id, new() { Cid = $"{TestPeer.Cid(2)}" }, default);

        Assert.Equal((end.UnixSeconds, true, "Offer 1-2"), (link.ExpireTime.Seconds, link.EndsWithPin, link.Name));
    }

    [Fact]
    public async Task A_link_needs_a_pin_of_its_user_a_path_inside_it_and_a_bounded_time()
    {
        await AssertFailsAsync(ClusterErrorKind.NotFound, "", CreateAsync(_issuer, content: 2));
        await AssertFailsAsync(ClusterErrorKind.InvalidArgument, "path", CreateAsync(_issuer, path: "a/../b"));
        await AssertFailsAsync(ClusterErrorKind.InvalidArgument, "a year", CreateAsync(_issuer, seconds: 366 * 86400));
        await AssertFailsAsync(ClusterErrorKind.InvalidArgument, "a year", CreateAsync(_issuer, seconds: 0));
    }

    [Fact]
    public async Task No_altered_token_no_token_of_a_follower_and_no_upload_url_is_a_link()
    {
        var token = await CreateAsync(_issuer);

        for (var index = 0; index < token.Length; index++)
            Assert.False(await IsValidAsync(token.Remove(index, 1).Insert(index, token[index] == 'A' ? "B" : "A")), $"{index}");
        Assert.False(await IsValidAsync(await CreateAsync(PrivateKey.GenerateEd25519())));
        var upload = new Contracts.V1.UploadTerms { Expires = DateTimeOffset.MaxValue.ToMessage() };
        Assert.False(await IsValidAsync(LinkToken.Format(CreateSigner(_issuer).Sign(upload, Key))));
        Assert.Null(CreateSigner(_issuer).Verify(LinkToken.Parse(token)!, [Key], default));
    }

    [Fact]
    public async Task No_text_makes_the_parser_of_tokens_throw() => FuzzRunner.Run(
        data => LinkToken.Parse(Encoding.Latin1.GetString(data)), [Encoding.ASCII.GetBytes(await CreateAsync(_issuer))], 1000, 1);

    private UrlSigner CreateSigner(PrivateKey identity) => new(identity, default, peer => peer == _issuer.PeerId);

    private SignedLinks CreatePeer(PrivateKey identity)
    {
        var catchUp = new SharedCatchUp(_peer.Consensus, TimeProvider.System, NullLogger.Instance);
        return new(CreateSigner(identity), new(_peer.State, catchUp), _peer.State, catchUp, _peer.Clock);
    }

    private async Task<string> CreateAsync(PrivateKey identity, int content = 1, string path = "", long? seconds = null)
    {
        var request = new Api.CreateLinkRequest { Cid = $"{TestPeer.Cid(content)}", Path = path };
        request.Ttl = seconds is { } given ? new() { Seconds = given } : null;
        return (await CreatePeer(identity).CreateAsync(Key.Id, request, default)).Path["/link/".Length..];
    }

    private async Task<bool> IsValidAsync(string token) => (await CreatePeer(_issuer).VerifyAsync(token, default)).Terms is not null;
}
