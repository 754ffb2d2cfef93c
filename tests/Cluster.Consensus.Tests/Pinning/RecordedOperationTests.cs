using System.Text;
using Cluster.Consensus.Deltas;
using Cluster.Consensus.Folders;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Consensus.Tests.Sites;
using Cluster.Consensus.Tests.Users;
using Cluster.Consensus.Undo;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;
using Libp2p;
using Microsoft.Extensions.DependencyInjection;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Pinning;

/// <summary>
/// Compares what each party commits for each purpose and kind of base with a recording. Peers of other releases read these records, so a
/// change of them must be deliberate. With <c>CLUSTER_UPDATE_DOCS=1</c> the test also writes the recording.
/// </summary>
public sealed class RecordedOperationTests
{
    private static readonly string[] Purposes =
    [
        "pin", "update", "edit", "upload", "repeated upload", "piece", "restore", "delta of pieces", "delta on a sound base",
        "delta on a damaged base", "resent delta on a sound base", "resent delta on a damaged base", "repeated delta",
        "site version", "site version on a sound base", "change on a sound base", "change on a damaged base",
    ];

    [Fact]
    public async Task Each_party_and_purpose_commits_the_recorded_operations()
    {
        var text = new StringBuilder();
        foreach (var purpose in Purposes)
        {
            foreach (var owner in (string[])["", UserActions.Alice.Name])
            {
                await using var run = new Run(owner, hasSoundBase: !purpose.Contains("damaged", StringComparison.Ordinal));
                text.Append("# ").Append(owner.Length == 0 ? "administrator" : "user").Append(": ").AppendLine(purpose);
                text.AppendLine(await run.RecordAsync(purpose));
            }
        }

        var path = Path.Combine(RepositoryPaths.Root, "tests/Cluster.Consensus.Tests/Pinning/recorded-operations.txt");
        if (Environment.GetEnvironmentVariable("CLUSTER_UPDATE_DOCS") == "1")
            File.WriteAllText(path, $"{text}");
        Assert.Equal(File.ReadAllText(path), $"{text}");
    }

    /// <summary>A peer that has the base C1 and records the commit of the root C2. C3 is a piece.</summary>
    private sealed class Run : FakePeerCalls, IAsyncDisposable
    {
        private static readonly PinOptions Options = TestPeer.Factors(2, 2) with { Name = "docs" };

        private readonly List<StateOperation> _operations = [];
        private readonly TestPeer _peer;
        private readonly PinScope _scope;
        private readonly bool _hasSoundBase;

        public Run(string owner, bool hasSoundBase)
        {
            _hasSoundBase = hasSoundBase;
            _scope = owner.Length == 0 ? PinScope.All : UserActions.Alice.GetScope();
            _peer = new(
                wrap: inner => new FakePeersetConsensus(inner, TestPeer.Self)
                {
                    Members = { TestPeer.Id(1), TestPeer.Id(2) },
                    Trusted = { TestPeer.Id(1), TestPeer.Id(2) },
                    Kinds = Enum.GetValues<StateOperationKind>().ToHashSet(),
                    Committing = _operations.AddRange,
                },
                replace: services => services.AddSingleton<IPeerCalls>(this));
        }

        private PinOptions SiteUpload =>
            Options with { Name = "site docs", ExpireAt = GoTime.FromDateTimeOffset(_peer.Clock.GetUtcNow().AddDays(1)) };

        public ValueTask DisposeAsync() => _peer.DisposeAsync();

        public override Task<PeerResult<TResponse>> CallAsync<TRequest, TResponse>(
            PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken) =>
            Task.FromResult(new PeerResult<TResponse>((TResponse)(object)new V1.ScrubResponse { Proven = _hasSoundBase }));

        public async Task<string> RecordAsync(string purpose)
        {
            _peer.HaveFreeSpace(0, 1, 2);
            await _peer.ForceAsync(UserActions.Alice.ToPin());
            await UploadAsync(1, Options);
            await PrepareAsync(purpose);
            _operations.Clear();
            await ActAsync(purpose);
            return Abbreviate(string.Concat(_operations.Select(Describe)));
        }

        private static Pin Receive(int content, PinOptions options) =>
            TestPeer.Request(content, options) with { Allocations = [TestPeer.Id(1), TestPeer.Id(2)] };

        private static string Describe(StateOperation operation)
        {
            if (operation.Pin is null)
                return $"{operation.Kind} {operation.Cid}\n";
            var pin = PinRecord.Read(PinRecord.ToBytes(operation.Pin));
            var options = pin.Options;
            var fields = new Dictionary<string, object?>
            {
                ["name"] = options.Name,
                ["author"] = pin.Author,
                ["factors"] = pin.Type == PinType.Meta ? null : options.Replication,
                ["holders"] = string.Join(',', pin.Allocations ?? []),
                ["leaving"] = string.Join(',', pin.LeavingPeers),
                ["expiry"] = options.HasExpiry ? options.ExpireAt.UnixSeconds - pin.Timestamp.UnixSeconds : null,
                ["update"] = options.PinUpdate.IsDefined ? options.PinUpdate : null,
                ["ancestry"] = pin.Ancestry is { } ancestry ? $"{ancestry.First},{ancestry.Parent},{ancestry.Number}" : null,
            };
            var set = fields.Where(static field => $"{field.Value}".Length > 0).Select(static field => $" {field.Key}={field.Value}");
            var metadata = (options.Metadata ?? Metadata.Empty).Select(static entry => $" [{entry.Key}={entry.Value}]");

            // The records of sites and folders have random IDs, and tests of their own.
            return SystemRecordKinds.IsRecord(pin.Cid.Bytes) && !PinningRequestId.IsEntry(pin.Cid.Bytes)
                ? $"{operation.Kind} record\n"
                : $"{operation.Kind} {pin.Cid}{string.Concat(set)}{string.Concat(metadata)}\n";
        }

        private string Abbreviate(string text)
        {
            var entries = _operations.Select(static each => each.Cid).Where(static cid => PinningRequestId.IsEntry(cid.Bytes)).Distinct();
            foreach (var (index, entry) in entries.Index())
                text = text.Replace($"{entry}", $"R{index + 1}", StringComparison.Ordinal);
            foreach (var site in _peer.State.Sites.Current.Sites)
                text = text.Replace($"{site.RecordCid}", "SITE", StringComparison.Ordinal);
            for (var number = 0; number <= 3; number++)
            {
                text = text.Replace($"{TestPeer.Cid(number)}", $"C{number}", StringComparison.Ordinal)
                    .Replace($"{TestPeer.Id(number)}", $"P{number}", StringComparison.Ordinal);
            }

            return text.Replace($"{UploadStore.GetKey(_scope, "key").Cid}", "UPLOAD", StringComparison.Ordinal);
        }

        private async Task PrepareAsync(string purpose)
        {
            switch (purpose)
            {
                case "edit" or "repeated upload":
                    await UploadAsync(2, Options);
                    break;
                case "restore":
                    await UploadAsync(2, Options);
                    await _peer.Operations.UnpinAsync(_scope, TestPeer.Cid(2), default);
                    break;
                case "delta of pieces":
                    await AddPieceAsync();
                    break;
                case "repeated delta":
                    await CommitDeltaAsync(Options, request => request.Run = null);
                    break;
                case "site version" or "site version on a sound base":
                    await _peer.AddSiteAsync(UserActions.Alice.Name);
                    await _peer.PublishAsync(1, _scope);
                    await (purpose == "site version" ? UploadAsync(2, SiteUpload) : CommitDeltaAsync(SiteUpload));
                    break;
            }
        }

        private Task ActAsync(string purpose) => purpose switch
        {
            "pin" => _peer.Operations.PinAsync(_scope, TestPeer.Request(2, Options), default).AsTask(),
            "update" => _peer.Operations.PinAsync(_scope, TestPeer.Request(2, new() { PinUpdate = TestPeer.Cid(1) }), default).AsTask(),
            "edit" => EditAsync(),
            "upload" => UploadAsync(2, Options),
            "repeated upload" => UploadAsync(2, TestPeer.Factors(1, 1) with { Name = "other" }),
            "piece" => AddPieceAsync(),
            "restore" => _peer.Get<PinRestorer>().RestoreAsync(_scope, TestPeer.Cid(2), default),
            "delta of pieces" => CommitDeltaAsync(Options, request => request.Pieces.Add(TestPeer.Cid(3).ToByteString())),
            "delta on a sound base" or "delta on a damaged base" => CommitDeltaAsync(Options),
            "resent delta on a sound base" or "resent delta on a damaged base" => CommitDeltaAsync(Options, each => each.ResentBytes = 7),
            "repeated delta" => CommitDeltaAsync(Options, request => request.Base = Google.Protobuf.ByteString.Empty),
            "site version" or "site version on a sound base" => _peer.PublishAsync(2, _scope, endsUpload: true),
            "change on a sound base" or "change on a damaged base" => StageAsync(),
            _ => throw new ArgumentOutOfRangeException(nameof(purpose)),
        };

        private async Task UploadAsync(int content, PinOptions options)
        {
            var write = await _peer.Operations.PlanPinAsync(_scope, Receive(content, options), 100, default);
            await _peer.Operations.WriteAsync(_scope, write, default);
        }

        private Task AddPieceAsync() => _peer.Get<UploadStore>().AddPieceAsync(_scope, "key", Receive(3, Options), 30, default);

        private Task<Pin> EditAsync()
        {
            var request = new V1.EditPinRequest { Cid = TestPeer.Cid(2).ToByteString(), Options = new() { Name = "other" } };
            request.Fields.Add(V1.EditPinRequest.Types.Field.Name);
            return _peer.Get<PinEditor>().EditAsync(_scope, request, default);
        }

        private async Task CommitDeltaAsync(PinOptions options, Action<V1.CommitDeltaRequest>? change = null)
        {
            var request = new V1.CommitDeltaRequest
            {
                Upload = "key",
                Pin = Receive(2, options).ToMessage(),
                Size = 10,
                Base = TestPeer.Cid(1).ToByteString(),
                Run = new() { Id = "run", TrustsBase = true },
            };
            change?.Invoke(request);
            await _peer.Get<DeltaCommitter>().CommitAsync(_scope, request, default);
        }

        private async Task StageAsync()
        {
            using var snapshot = _peer.State.CreateSnapshot();
            var request = new V1.StageVersionRequest
            {
                Version = new()
                {
                    Name = Options.Name,
                    Base = TestPeer.Cid(1).ToByteString(),
                    Root = TestPeer.Cid(2).ToByteString(),
                    Parents = { FolderNames.GetHistory(snapshot, new(_scope.Owner ?? "", Options.Name)).Heads[0].Id },
                },
                Size = 10,
                Allocations = { TestPeer.Id(1).ToByteString(), TestPeer.Id(2).ToByteString() },
                Run = new() { Id = "run", TrustsBase = true },
            };
            await _peer.Get<VersionStager>().StageAsync(_scope, request, default);
        }
    }
}
