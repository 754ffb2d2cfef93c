using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.Workers;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;

namespace Cluster.Consensus.Events;

/// <summary>The webhooks of the local peer. They are not replicated, because followers can read all that is. Thread-safe.</summary>
internal sealed class WebhookRegistry(WebhookDependencies dependencies) : IHostedService, IDisposable
{
    private const int MaxWebhooks = 16;
    private const int MaxNameLength = 64;
    private const int MaxUrlLength = 2048;

    private readonly SemaphoreSlim _lock = new(1);
    private readonly Dictionary<string, RunningWebhook> _workers = [];

    public List<Webhook> List() => WebhookStore.List(dependencies.State.Database);

    public async Task<CreateWebhookResponse> CreateAsync(CreateWebhookRequest request, CancellationToken cancellationToken)
    {
        var webhook = Validate(request);
        await ChangeAsync(() =>
        {
            if (_workers.ContainsKey(webhook.Name))
                throw Reject(StatusCode.AlreadyExists, $"the webhook {webhook.Name} exists already; remove it first");
            if (_workers.Count == MaxWebhooks)
                throw Reject(StatusCode.FailedPrecondition, $"a peer has at most {MaxWebhooks} webhooks; remove one, or use another peer");
            new WebhookStore(dependencies.State.Database, webhook.Name).Create(webhook, dependencies.State.Journal.End);
            Launch(webhook);
            return Task.CompletedTask;
        }, cancellationToken);
        return new() { Webhook = webhook, Secret = dependencies.Sender.GetSecret(webhook) };
    }

    public Task DeleteAsync(string name, CancellationToken cancellationToken) => ChangeAsync(async () =>
    {
        using var worker = _workers.GetValueOrDefault(name)
            ?? throw Reject(StatusCode.NotFound, "this peer has no webhook of that name; each peer has its own");

        // The worker must have made its last write, also if the caller gives up.
        await worker.StopAsync();
        new WebhookStore(dependencies.State.Database, name).Remove();
        _workers.Remove(name);
    }, cancellationToken);

    public Task StartAsync(CancellationToken cancellationToken) => ChangeAsync(() =>
    {
        List().ForEach(Launch);
        return Task.CompletedTask;
    }, cancellationToken);

    public Task StopAsync(CancellationToken cancellationToken) =>
        ChangeAsync(() => Task.WhenAll(_workers.Values.Select(worker => worker.StopAsync())), CancellationToken.None);

    public void Dispose()
    {
        foreach (var worker in _workers.Values)
            worker.Dispose();
        _lock.Dispose();
    }

    private static RpcException Reject(StatusCode code, string reason) => new(new(code, reason));

    private Webhook Validate(CreateWebhookRequest request)
    {
        if (request.Name.Length is 0 or > MaxNameLength || !request.Name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_'))
            throw Reject(StatusCode.InvalidArgument, $"the name of a webhook has 1 to {MaxNameLength} letters, digits, - and _");
        if (request.Url.Length > MaxUrlLength || !Uri.TryCreate(request.Url, UriKind.Absolute, out var url)
            || url.Scheme is not ("http" or "https"))
        {
            throw Reject(StatusCode.InvalidArgument, $"a webhook needs an http:// or https:// URL of at most {MaxUrlLength} characters");
        }

        if (url.UserInfo.Length > 0)
            throw Reject(StatusCode.InvalidArgument, "the URL of a webhook takes no credentials; let the receiver check the signature");
        var webhook = new Webhook { Name = request.Name, Url = url.AbsoluteUri, CreateTime = dependencies.Time.GetUtcNow().ToTimestamp() };
        if (request.Types_.Count > 0)
            webhook.Types_.Add(EventTypes.Select(request.Types_).Order(StringComparer.Ordinal));
        return webhook;
    }

    private void Launch(Webhook webhook) => _workers[webhook.Name] = new(new WebhookWorker(webhook, dependencies), dependencies.Workers);

    private async Task ChangeAsync(Func<Task> change, CancellationToken cancellationToken)
    {
        await _lock.WaitAsync(cancellationToken);
        try
        {
            await change();
        }
        finally
        {
            _lock.Release();
        }
    }

    private sealed class RunningWebhook : IDisposable
    {
        // It has no timer and no link, so it needs no disposal.
        private readonly CancellationTokenSource _stopping = new();
        private readonly WebhookWorker _worker;
        private readonly Task _running;

        public RunningWebhook(WebhookWorker worker, WorkerRunner runner)
        {
            _worker = worker;
            worker.RegisterInterest();
            _running = runner.RunAsync(worker, _stopping.Token);
        }

        public async Task StopAsync()
        {
            await _stopping.CancelAsync();
            await _running;
        }

        public void Dispose()
        {
            _stopping.Cancel();
            _worker.Dispose();
        }
    }
}
