using Cluster.Consensus.Users;
using Cluster.Contracts;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Libp2p;
using Api = Cluster.Contracts.Api.V1;
using Caller = Cluster.Contracts.V1.Caller;

namespace Cluster.Consensus.Handover;

/// <summary>Checks a handover, carries it out and reports its effect. Thread-safe.</summary>
internal sealed class HandoverAdministration(
    UserAdministration users, PinStore state, HandoverTurn turn, NameChecker names, OwnerChanger changer, MemberExchange exchange,
    TimeProvider timeProvider)
{
    /// <exception cref="ClusterException">The handover is refused, or a commit has failed.</exception>
    public async Task<Api.HandOverResponse> HandOverAsync(
        Caller? caller, PinScope scope, Api.HandOverRequest request, CancellationToken cancellationToken)
    {
        var terms = HandoverTerms.Parse(request);
        return await turn.RunAsync(
            request.DryRun, silent => RunAsync(caller, scope, terms, silent, request.DryRun, cancellationToken), cancellationToken);
    }

    private async Task<Api.HandOverResponse> RunAsync(
        Caller? caller, PinScope scope, HandoverTerms terms, PeerId[] silent, bool isDryRun, CancellationToken cancellationToken)
    {
        // A peer that has not caught up would hand over a part, and call that all. The rest runs outside the lock of the users, because a
        // revocation must not wait for it.
        var receiver = await users.ChangeAsync(caller, () => Task.FromResult(CheckUsers(terms)), cancellationToken);

        // The receiver may have been created on a peer whose clock is ahead.
        var now = timeProvider.GetUtcNow();
        terms = terms with { Time = now < receiver.Created ? receiver.Created : now };
        var (response, forecast) = await PreviewAsync(terms with { KeepsBoth = silent.Length > 0 }, receiver, cancellationToken);
        var usage = forecast.Usage;
        if (!isDryRun)
        {
            if (response.Refusal.Length > 0)
                throw new ClusterException(ClusterErrorKind.FailedPrecondition, ErrorCause.NamesTaken, response.Refusal);
            if (silent.Length == 0 && forecast.SharedPins > 0)
            {
                await changer.PrepareAsync(scope, terms, cancellationToken);
                silent = await exchange.RunAsync(string.Empty, cancellationToken);
            }

            await changer.ChangeAsync(scope, terms with { KeepsBoth = silent.Length > 0 }, cancellationToken);
            await users.RecordHandoverAsync(caller, terms.Giver, terms.Receiver, cancellationToken);
            usage = state.Owners.GetUsage(terms.Receiver);
            if (state.Owners.GetUsage(terms.Giver).Pins is > 0 and var left)
                response.Warnings.Add(HandoverTexts.DescribeRest(terms, left));
        }

        response.After = receiver.ToMessage(usage);
        response.Warnings.Add(HandoverTexts.DescribeLimits(receiver, usage, forecast.Replication));
        if (silent.Length > 0 && forecast.SharedPins > 0)
            response.Warnings.Add(HandoverTexts.DescribeSilence(terms, silent));
        return response;
    }

    /// <summary>Returns the receiver. The giver may have been removed, as long as anything is left of it.</summary>
    private User CheckUsers(HandoverTerms terms)
    {
        if (!UsageReader.HasContent(state, terms.Giver) && !state.Folders.Current.ListRecords(terms.Giver).Any())
            users.GetUser(terms.Giver);
        return users.GetUser(terms.Receiver) is { Role: UserRole.Pin } receiver ? receiver : throw new ClusterException(
            ClusterErrorKind.FailedPrecondition,
            $"only a user with the role pin owns pins, and {terms.Receiver} has another role: add one with 'users add'")
            .WithCause(ErrorCause.UserCannotOwn, ("user", terms.Receiver));
    }

    private async Task<(Api.HandOverResponse Response, HandoverForecast Forecast)> PreviewAsync(
        HandoverTerms terms, User receiver, CancellationToken cancellationToken)
    {
        using var snapshot = state.CreateSnapshotBetweenCommits();
        var forecast = HandoverForecast.Create(snapshot, state.Sites.Current, terms, cancellationToken);
        var shared = await names.CheckAsync(snapshot, terms, cancellationToken);
        var response = new Api.HandOverResponse
        {
            PinCount = forecast.Pins,
            SharedPinCount = forecast.SharedPins,
            FolderCount = forecast.Folders,
            Sites = { forecast.Sites.Order(StringComparer.Ordinal) },
            Before = receiver.ToMessage(snapshot.Owned.GetUsage(terms.Receiver)),
            Conflicts = { shared.Folders },
            Refusal = shared.Folders.Count > 0 ? HandoverTexts.DescribeRefusal(terms, shared.Folders) : "",
        };
        if (shared.Files.Count > 0)
            response.Warnings.Add(HandoverTexts.DescribeFiles(shared.Files));

        // This is no error, because an interrupted handover has taken some of the names with it.
        if (terms.Renames.Keys.Where(name => !NameChecker.IsUsed(snapshot, new(terms.Giver, name))).ToList() is [_, ..] unused)
            response.Warnings.Add(HandoverTexts.DescribeUnusedRenames(terms, unused));
        return (response, forecast);
    }
}
