using Ipld;

namespace Cluster.Backup.Tests;

/// <summary>Random histories of two clusters that share a location. The model is the content of each cluster at each backup.</summary>
public sealed class ModelTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(6)]
    public Task Every_backup_that_verifies_restores_byte_for_byte(int firstSeed) => RunAsync(firstSeed, 6);

    [Fact]
    [Trait("Category", "Long")]
    public Task Every_backup_that_verifies_restores_in_many_histories() => RunAsync(Random.Shared.Next(1 << 30), 200);

    private static async Task RunAsync(int firstSeed, int count)
    {
        foreach (var seed in Enumerable.Range(firstSeed, count))
        {
            using var history = new History(seed);
            var error = await Record.ExceptionAsync(history.RunAsync);
            Assert.True(error is null, $"seed {seed}, after {string.Join(", ", history.Steps)}: {error}");
        }
    }

    private sealed class History(int seed) : IDisposable
    {
        private readonly Random _random = new(seed);
        private readonly TestLocation _location = new(isRemote: seed % 3 == 0);
        private readonly AgeKey? _key = seed % 2 == 0 ? null : AgeKey.Generate();
        private readonly Dictionary<DateTimeOffset, FakeCluster> _saved = [];
        private readonly Dictionary<string, string> _lastComplete = [];

        /// <summary>For each cluster, the numbers of its pins and whether they are direct.</summary>
        private readonly SortedDictionary<int, bool>[] _pins = [[], []];
        private bool _hasBeenDamaged;

        public List<string> Steps { get; } = [];

        public void Dispose() => _location.Dispose();

        public async Task RunAsync()
        {
            await CreateAsync(0, Open(_location.Store));
            for (var step = 0; step < 25; step++)
            {
                await StepAsync(mayDamage: step >= 12);
                _location.Clock.Advance(LockedStore.StaleAfter);
                await CheckAsync();
            }

            // Whatever has happened, a repair and one more run give a good backup.
            await _location.RepairAsync(Open(_location.Store));
            var cluster = Build(0);
            var last = await _location.CreateAsync(cluster, Open(_location.Store));
            await _location.AssertRestoresAsync(cluster, last.Id, Open(_location.Store));
        }

        /// <summary>Adds a DAG that may contain that of a lower number, so that pins share blocks.</summary>
        private static Cid AddContent(FakeCluster cluster, int number) => (number % 5) switch
        {
            0 => cluster.AddFile($"file {number}", 3),
            1 => cluster.AddJson(AddContent(cluster, number - 1), cluster.AddJson()),
            2 => cluster.AddLoose(AddContent(cluster, number - 1), cluster.AddLeaf($"{number}")),
            3 => cluster.AddDirectory(("a", AddContent(cluster, number / 2)), ("b", cluster.AddLeaf($"{number}"))),
            _ => cluster.AddLeaf($"{number}"),
        };

        private IBackupStore Open(MemoryStore store) => _key is null ? store : new EncryptedStore(store, _key);

        private async Task StepAsync(bool mayDamage)
        {
            var view = _location.Store.CreateView();
            var (fault, turn) = (Pick("", "", "killed ", "full "), _random.Next(50));
            if (fault == "killed ")
                view.Before = (number, _) => number >= turn ? throw new IOException("killed") : Task.CompletedTask;
            if (fault == "full ")
                view.Capacity = view.Size + (_random.Next(4) * 700);
            var action = Pick("create", "create", "create", "prune", "prune", "repair", mayDamage ? "damage" : "prune");
            Steps.Add(fault + action);
            try
            {
                if (action == "create")
                    await CreateAsync(_random.Next(2), Open(view));
                else if (action == "prune")
                    await _location.PruneAsync(_random.Next(1, 3), store: Open(view));
                else if (action == "repair")
                    await _location.RepairAsync(Open(view));
                else
                    Damage();
            }
            catch (IOException error) when (error is StoreFullException or { Message: "killed" })
            {
                Steps[^1] += " (failed)";
            }
        }

        private string Pick(params string[] choices) => choices[_random.Next(choices.Length)];

        private async Task CreateAsync(int owner, IBackupStore store)
        {
            for (var change = 0; change < 4; change++)
            {
                _pins[owner].Remove(_random.Next(15));
                _pins[owner][_random.Next(15)] = _random.Next(3) == 0;
            }

            var cluster = _saved[_location.Clock.GetUtcNow()] = Build(owner);
            cluster.IsPartial = _random.Next(5) == 0;
            Assert.Equal(0, (await _location.CreateAsync(cluster, store)).Manifest.Failed);
        }

        private FakeCluster Build(int owner)
        {
            var cluster = new FakeCluster { Id = $"cluster {owner}" };
            foreach (var (number, isDirect) in _pins[owner])
            {
                var source = isDirect ? new FakeCluster() : cluster;
                var root = cluster.Pin(AddContent(source, number), depth: isDirect ? 0 : -1);
                cluster.Blocks[root.Multihash] = source.Blocks[root.Multihash];
            }

            return cluster;
        }

        private void Damage()
        {
            var store = _location.Store;
            var name = Pick([.. store.GetNames("packs/"), .. store.GetNames("index/"), .. store.GetNames("lists/")]);
            var (bytes, kind) = (store[name], _random.Next(3));
            var at = (int)(_random.NextDouble() * bytes.Length);
            if (kind == 0 || bytes.Length == 0)
                store.Remove(name);
            else
                store[name] = kind == 1 ? bytes[..at] : [.. bytes[..at], (byte)~bytes[at], .. bytes[(at + 1)..]];
            _hasBeenDamaged = true;
        }

        private async Task CheckAsync()
        {
            var store = Open(_location.Store);
            var (catalog, verified) = (await Catalog.ReadAsync(store, default), await _location.VerifyAsync(store: store));
            Assert.True(_hasBeenDamaged || verified.IsSound);
            foreach (var backup in verified.Backups.Where(backup => backup.Failed == 0))
                await _location.AssertRestoresAsync(_saved[catalog.Find(backup.Id).Manifest.Time], backup.Id, store);

            // No step may remove the last complete backup of a cluster.
            Assert.Empty(_lastComplete.Values.Except(catalog.Backups.Select(backup => backup.Id)));
            foreach (var backup in catalog.Backups.Where(backup => backup.Manifest.IsComplete))
                _lastComplete[backup.Cluster] = backup.Id;
        }
    }
}
