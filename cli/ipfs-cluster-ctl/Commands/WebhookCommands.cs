using Cluster.CommandLine;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;

namespace Cluster.Ctl.Commands;

/// <summary><c>webhooks add</c>, <c>ls</c> and <c>rm</c>.</summary>
internal static class WebhookCommands
{
    public static Command Group { get; } = new("webhooks", "Have the contacted peer post events to URLs")
    {
        Subcommands =
        [
            new("add", "Add a webhook and print its secret")
            {
                Description = """
                    The contacted peer posts each event of the cluster to the URL, and repeats it
                    for three days until the response has a 2xx status. The secret is shown once;
                    any library for Standard Webhooks checks the signatures with it.

                    Example:
                      ipfs-cluster-ctl webhooks add --type pin.degraded,peer alerts https://example.org/hook
                    """,
                Arguments = "<name> <URL>",
                Options = [EventsCommand.TypeOption],
                Action = CtlContext.Command(AddAsync),
            },
            new("ls", "List the webhooks with their deliveries and last errors")
            {
                Description = "Example:\n  ipfs-cluster-ctl webhooks ls",
                Action = CtlContext.Command(ListAsync),
            },
            new("rm", "Remove a webhook and its queued events")
            {
                Description = "Example:\n  ipfs-cluster-ctl webhooks rm alerts",
                Arguments = "<name>",
                Action = CtlContext.Command(RemoveAsync),
            },
        ],
    };

    private static async Task AddAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        if (invocation.Arguments is not [var name, var url])
            throw new CommandException("parsing arguments", "give a name and a URL");
        var request = new CreateWebhookRequest { Name = name, Url = url, Types_ = { invocation.GetStrings("type") } };
        var created = await context.Client.CallAsync<CreateWebhookResponse>(request, cancellationToken);
        if (!context.Json)
            await invocation.Error.PrintAsync($"Added the webhook {name}. Its secret is shown only now:\n");
        await invocation.Output.PrintAsync((context.Json ? ApiJson.Formatter.Format(created) : created.Secret) + "\n");
    }

    private static async Task ListAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var list = await context.Client.CallAsync<ListWebhooksResponse>(new ListWebhooksRequest(), cancellationToken);
        foreach (var webhook in list.Webhooks)
            await invocation.Output.PrintAsync((context.Json ? ApiJson.Formatter.Format(webhook) : EventOutput.Format(webhook)) + "\n");
    }

    private static async Task RemoveAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        if (invocation.Arguments is not [var name])
            throw new CommandException("parsing arguments", "give the name of one webhook; see \"webhooks ls\"");
        await context.Client.CallAsync<DeleteWebhookResponse>(new DeleteWebhookRequest { Name = name }, cancellationToken);
    }
}
