using Cluster.CommandLine;
using Cluster.Ctl.Ignoring;
using Cluster.Ctl.Output;
using Cluster.Model;
using Cluster.RestClient;
using Ipld;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Ctl.Commands;

/// <summary><c>add</c>.</summary>
internal static class AddCommand
{
    private const string DefaultHash = "sha2-256";

    // v1.1.6's client sends this value with every add, and pins show it.
    private const ulong DefaultShardSize = 100 * 1024 * 1024;

    public static Command Create() => new("add", "Upload files and pin them")
    {
        Description = HelpTexts.Add,
        Arguments = "<path>",
        Options =
        [
            Option.Boolean("Upload directories with all that is in them", "recursive", "r"),
            Option.Text("Name of the pin, shown in lists", "name", "n"),
            Option.Integer("Fewest copies to accept; -1: all peers, 0: as configured", "replication-min", "rmin"),
            Option.Integer("Copies to aim for; -1: all peers, 0: as configured", "replication-max", "rmax"),
            Option.Text("Remove the pin after this time, such as 72h", "expire-in"),
            Option.Texts("Attach KEY=VALUE to the pin; repeat for more", "metadata"),
            Option.Boolean("Return only when enough peers have completed the change", "wait"),
            Option.Duration("End --wait with exit code 62 after this time, such as 90 or 5m; 0: never", "wait-timeout", "wt") with { DefaultsToSeconds = true },
            Option.Boolean("Put the files into a directory, which keeps their names", "wrap-with-directory", "w"),
            Option.Boolean("With -r, also upload names that start with a dot", "hidden", "H"),
            Option.Boolean("Print CIDs without names", "quiet", "q"),
            Option.Boolean("Print just the CID of the root", "quieter", "Q"),
            Option.Boolean("Print at the end; with --enc json, as one array", "no-stream"),
            Option.Text("CID or name of your earlier pin; only what it lacks is sent. Equal to --name, it makes a version", "base"),
            Option.Boolean(
                "Accept the holders' last hash of the base and of earlier pieces. Damage since then goes unnoticed, "
                + "and the new content inherits it",
                "trust-base"),
            Option.Boolean("Send in pieces, so that running the command again continues it", "resume"),
            Uploader.Full,
            Option.Boolean("Upload nothing, and remove the pieces of your interrupted uploads", "discard"),
            Option.Boolean("Upload to this peer alone; the allocated peers fetch from it", "local"),
            Option.Text("Names or IDs of the peers to prefer, with commas", "allocations", "allocs"),
            .. PinOptionArguments.RuleOptions,
            Option.Boolean("Split the content into shards, so that no peer has to hold all of it", "shard"),
            Option.Text("With --shard, the size of a shard, such as 1GB", "shard-size") with { Default = "100MiB" },
            Option.Boolean("Store the blocks without a pin; garbage collection can remove them", "no-pin"),
            Option.Text("Kind of input: unixfs for files, car for an archive of blocks", "format") with { Default = "unixfs" },
            Option.Boolean("With --format car, accept a file that lacks blocks, such as one part of several", "partial"),
            Option.Text("Shape of a file's tree of blocks: balanced or trickle", "layout"),
            .. UploadFilter.Options,
            .. PreserveOptions.Options,
            ProfileOption.Option,
            Option.Text("Cut files into blocks by size-BYTES or rabin-MIN-AVG-MAX", "chunker", "s") with { Default = "size-262144" },
            Option.Boolean("Store file data without a UnixFS wrapper", "raw-leaves"),
            Option.Integer("0 (Qm...) or 1 (baf...); 1 turns --raw-leaves on", "cid-version"),
            Option.Text("Hash of the blocks; any but the default gives CIDs of version 1", "hash") with { Default = DefaultHash },
            Option.Boolean("For URLs: make the blocks of a filestore add; turns --raw-leaves on", "nocopy"),
        ],
        Action = CtlContext.Command(static (invocation, session, cancel) =>
            invocation.Boolean("discard") ? DiscardAsync(invocation, session, cancel) : RunAsync(invocation, session, cancel)),
    };

    private static async Task DiscardAsync(Invocation invocation, CtlContext session, CancellationToken cancel)
    {
        if (invocation.Arguments.Count > 0)
            throw new CommandException(string.Empty, "--discard removes the pieces of all your uploads, and takes no path.");
        var removed = await session.Client.CallAsync<Api.DiscardPiecesResponse>(new Api.DiscardPiecesRequest(), cancel);
        var text = removed.PieceCount == 0
            ? "You have no unfinished uploads.\n"
            : $"Removed {Contracts.SizeText.Format(removed.SizeBytes)} of unfinished uploads.\n";
        await ApiCommand.PrintAsync(invocation, session, removed, text);
    }

    private static async Task RunAsync(Invocation invocation, CtlContext session, CancellationToken cancel)
    {
        if (invocation.Arguments.Count == 0)
            throw new CommandException(string.Empty, "name a file to upload, a directory with -r, or - for standard input");
        var paths = OperatingSystem.IsWindows() ? [.. invocation.Arguments.SelectMany(Platform.Wildcards.Expand)] : invocation.Arguments;
        var wrap = invocation.Boolean("wrap-with-directory") || paths.Count > 1;
        var isCar = invocation.Text("format") == "car";
        if (invocation.Boolean("partial") && !isCar)
            throw new CommandException(string.Empty, "--partial has no effect without --format car. Add that option.");
        if (isCar && wrap)
            throw new CommandException(string.Empty, "--format car takes one file, and no --wrap-with-directory. Add each CAR by itself.");
        if (invocation.Boolean("full") && invocation.Boolean("resume"))
            throw new CommandException(string.Empty, "--full sends one request, which --resume cannot continue. Leave one of them out.");
        var isSharded = invocation.Boolean("shard");
        if (isSharded && invocation.Boolean("no-pin"))
            throw new CommandException(string.Empty, "--shard makes a pin of each shard, so it does not work with --no-pin.");
        var options = await ParseOptionsAsync(invocation, session, cancel);
        var (recursive, filter) = (invocation.Boolean("recursive"), UploadFilter.FromOptions(invocation));
        var input = invocation.Arguments.Contains("-") ? await invocation.OpenInputAsync() : Stream.Null;
        var sources = UploadSources.Open(paths, recursive, filter, session.Endpoints, input);
        if (invocation.Channels.IsTerminal && !invocation.IsGiven("name"))
            options = options with { Name = sources.SingleName };
        sources.Preserved = PreserveOptions.FromOptions(invocation, "raw-leaves", "nocopy");
        var parameters = sources.Preserved.Apply(ProfileOption.Apply(invocation, Parameters(invocation, options, wrap)));
        if (isCar && !invocation.Boolean("partial"))
            parameters.Set("whole", "true");

        var quieter = invocation.Boolean("quieter");
        var collect = invocation.Boolean("no-stream");
        var progress = AddProgress.Create(invocation.Channels, sources, quiet: quieter || invocation.Boolean("quiet") || session.Json);
        var earlier = invocation.Text("base");

        // Every request names the base, even that of a whole upload, because new content inherits its placement rule.
        if (CidArgument.IsContent(earlier))
            parameters.Set("base", CidArgument.Parse(earlier).ToString());
        else if (earlier.Length > 0)
            parameters.Set("base-name", earlier);
        var uploader = new Uploader(invocation, session, sources, parameters, progress)
        {
            Base = CidArgument.IsContent(earlier) ? CidArgument.Parse(earlier) : default,
            BaseName = CidArgument.IsContent(earlier) ? string.Empty : earlier,
            Watch = earlier.Length > 0 ? new(invocation, session, earlier) : null,
            TrustsBase = invocation.Boolean("trust-base"),
            Resumes = invocation.Boolean("resume"),
            ListsEntries = !quieter,
        };
        var collected = new List<AddedOutput>();
        AddedOutput? last = null;
        var hasShardList = false;
        try
        {
            await foreach (var added in uploader.SendAsync(cancel))
            {
                if (!added.Cid.IsDefined)
                    continue; // progress of the peer

                // The peer also reports the shards, which are no files, and ends with their list.
                if (isSharded && IsPartOfSharding(added, options))
                {
                    hasShardList = added.Name == $"{options.Name}-clusterDAG";
                    continue;
                }

                last = added;
                if (quieter)
                    continue;

                // The peer names the root of a CAR file before it knows whether the file is whole.
                if (collect || isCar)
                {
                    collected.Add(added);
                    continue;
                }

                progress?.Clear();
                await PrintAsync(invocation, session, added);
            }
        }
        catch (Exception) when (sources.Failure is not null)
        {
            throw sources.Failure;
        }
        finally
        {
            progress?.Clear();
        }

        // The root comes last. A relay that drops trailers can turn a failed add into a response that just ends early.
        if (last is null || isSharded != hasShardList || (wrap ? last.Name.Length > 0 : last.Name.Contains('/', StringComparison.Ordinal)))
        {
            const string Text = "the response ended before the CID of the root, so the content may not be pinned. "
                + "A proxy in between may have dropped the error; see the log of the peer.";
            throw new CommandException("adding", Text, ExitCodes.PeerError);
        }

        if (quieter)
            collected.Add(last);
        if (collect && session.Json)
            await JsonOutput.WriteAsync(invocation.Output, collected, static (output, list) => ApiJsonWriter.WriteArray(output, list, ApiJsonWriter.Write));
        else
        {
            foreach (var added in collected)
                await PrintAsync(invocation, session, added);
        }

        await invocation.Output.FlushAsync(cancel);
        await uploader.ReportAsync();
        await PinOptionArguments.NoteExistingAsync(invocation, uploader.Existing);
        foreach (var note in sources.GetNotes(session.Json))
            await invocation.NoteAsync(note);
        await PinOptionArguments.NoteUnusedPeersAsync(invocation, options, last.Allocations);
        if (invocation.Boolean("wait"))
        {
            if (invocation.Boolean("no-pin"))
                await invocation.NoteAsync("--wait waits for a pin, and --no-pin makes none.");
            var pin = await session.Client.AllocationAsync(last.Cid, cancel);
            await PinStatusWaiter.ForAsync(
                session, last.Cid, TrackerStatus.Pinned, pin.Options.Replication.Minimum, WaitTimeout.Get(invocation), cancel);
        }

        if (progress is not null)
        {
            var link = invocation.Boolean("no-pin") ? ContentLink.NoPin : await ContentLink.DescribeAsync(session.Client, last.Cid, cancel);
            await invocation.Error.PrintAsync(link + "\n");
        }
    }

    private static bool IsPartOfSharding(AddedOutput added, PinOptions options) => added.Cid.Codec == Multicodec.DagCbor
        && (added.Name.StartsWith("shard-", StringComparison.Ordinal) || added.Name == $"{options.Name}-clusterDAG");

    private static async Task<PinOptions> ParseOptionsAsync(Invocation invocation, CtlContext session, CancellationToken cancel) => new()
    {
        Name = invocation.Text("name"),
        ExpireAt = PinOptionArguments.ParseExpiry(invocation, session),
        Metadata = PinOptionArguments.ParseMetadata(invocation),
        UserAllocations = await PinOptionArguments.ResolveAllocationsAsync(invocation, session, cancel),
        Replication = await PinOptionArguments.CompleteFactorsAsync(
            new(invocation.Integer("replication-min"), invocation.Integer("replication-max")), session, cancel),
        ShardSize = invocation.IsGiven("shard-size") ? ParseShardSize(invocation) : DefaultShardSize,
    };

    private static ulong ParseShardSize(Invocation invocation)
    {
        if (!invocation.Boolean("shard"))
            throw new CommandException(string.Empty, "--shard-size has no effect without --shard. Add that option.");
        return ByteSize.TryParse(invocation.Text("shard-size"), out var bytes) && bytes > 0
            ? (ulong)bytes
            : throw new CommandException("parsing shard-size", "give a size such as 500000, 100MB or 1GiB");
    }

    private static GoQuery Parameters(Invocation invocation, PinOptions options, bool wrap)
    {
        var hash = invocation.Text("hash");
        var version = hash != DefaultHash ? "1" : invocation.Integer("cid-version").ToString(System.Globalization.CultureInfo.InvariantCulture);
        var nocopy = invocation.Boolean("nocopy");
        var rawLeaves = invocation.Boolean("raw-leaves") || nocopy || hash != DefaultHash || invocation.Integer("cid-version") > 0;
        return PinOptionsQuery.ToValues(options)
            .Set("shard", Text(invocation.Boolean("shard")))
            .Set("local", Text(invocation.Boolean("local")))
            .Set("recursive", Text(invocation.Boolean("recursive")))
            .Set("layout", invocation.Text("layout"))
            .Set("chunker", invocation.Text("chunker"))
            .Set("raw-leaves", Text(rawLeaves))
            .Set("hidden", Text(invocation.Boolean("hidden")))
            .Set("wrap-with-directory", Text(wrap))
            .Set("progress", "false")
            .Set("cid-version", version)
            .Set("hash", hash)
            .Set("stream-channels", "true")
            .Set("nocopy", Text(nocopy))
            .Set("no-pin", Text(invocation.Boolean("no-pin")))
            .Set("format", invocation.Text("format"));
    }

    private static string Text(bool value) => value ? "true" : "false";

    private static async Task PrintAsync(Invocation invocation, CtlContext session, AddedOutput added)
    {
        if (session.Json)
        {
            await JsonOutput.WriteAsync(invocation.Output, added, ApiJsonWriter.Write);
            return;
        }

        var quiet = invocation.Boolean("quiet") || invocation.Boolean("quieter");
        var name = session.GetTableWidth(invocation) is null ? added.Name : TerminalText.Escape(added.Name);
        await invocation.Output.WriteAsync(quiet ? added.Cid + "\n" : $"added {added.Cid} {name}\n");
        await invocation.Output.FlushAsync();
    }
}
