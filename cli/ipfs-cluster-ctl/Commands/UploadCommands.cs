using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;

namespace Cluster.Ctl.Commands;

/// <summary><c>uploads</c>.</summary>
internal static class UploadCommands
{
    public static Command Group { get; } = new("uploads", "List and discard unfinished uploads")
    {
        Subcommands =
        [
            new("ls", "List the uploads that are running or were interrupted")
            {
                Description = """
                    The cluster keeps the pieces of such an upload for seven days, so that it can be
                    continued. An administrator sees the uploads of all users.

                    Example:
                      ipfs-cluster-ctl uploads ls
                    """,
                Arguments = " ",
                Action = CtlContext.Command(ListAsync),
            },
            new("rm", "Discard an unfinished upload")
            {
                Description = """
                    Frees the space and the quota of its pieces.

                    Example:
                      ipfs-cluster-ctl uploads rm 3f9a0c1d5e7b2a48
                    """,
                Arguments = "<ID>",
                Action = CtlContext.Command(DiscardAsync),
            },
        ],
    };

    private static async Task ListAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var (all, request) = (new ListUploadsResponse(), new ListUploadsRequest());
        do
        {
            var page = await context.Client.CallAsync<ListUploadsResponse>(request, cancellationToken);
            all.Uploads.Add(page.Uploads);
            request.PageToken = page.NextPageToken;
        }
        while (request.PageToken.Length > 0);
        await ApiCommand.PrintAsync(invocation, context, all, UserOutput.Format(all.Uploads));
    }

    private static async Task DiscardAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var request = new DiscardUploadRequest { Id = ApiCommand.GetArgument(invocation, "the ID of one upload from 'uploads ls'") };
        var upload = await context.Client.CallAsync<PendingUpload>(request, cancellationToken);
        var text = $"Discarded the upload {request.Id}, which had {HumanReadable.Bytes((ulong)upload.SizeBytes)}.\n";
        await ApiCommand.PrintAsync(invocation, context, upload, text);
    }
}
