using Ipld;

namespace KuboRpc.Tests;

public sealed class ErrorCauseTests
{
    private static readonly Cid Block = CidPrefix.V1.Sum(Multicodec.DagPb, [1]);

    [Theory]
    [InlineData("pin: write /blocks/temp-1: no space left on device", KuboErrorCause.DiskFull)]
    [InlineData("open /blocks/AB: disk quota exceeded", KuboErrorCause.DiskFull)]
    [InlineData("There is not enough space on the disk.", KuboErrorCause.DiskFull)]
    [InlineData("ENOSPC: write failed", KuboErrorCause.DiskFull)]
    [InlineData("pin: context canceled", KuboErrorCause.ShuttingDown)]
    [InlineData("path 'Qm' is not pinned", KuboErrorCause.NotPinned)]
    [InlineData("not pinned or pinned indirectly", KuboErrorCause.NotPinned)]
    [InlineData("Qm is pinned indirectly under Qn", KuboErrorCause.PinnedIndirectly)]
    [InlineData("pin: Qm already pinned recursively", KuboErrorCause.PinnedRecursively)]
    [InlineData("'from' cid was not recursively pinned already", KuboErrorCause.UpdateSourceNotPinned)]
    [InlineData("could not resolve name", KuboErrorCause.NameNotFound)]
    [InlineData("this dag node is a directory", KuboErrorCause.IsDirectory)]
    [InlineData("permission denied", KuboErrorCause.Other)]
    public void An_error_text_has_one_cause(string message, KuboErrorCause cause) =>
        Assert.Equal(cause, new InvalidKuboResponseException(message).Cause);

    [Theory]
    [InlineData("no space left on device")]
    [InlineData("context canceled")]
    public void A_file_name_in_an_error_does_not_decide_its_cause(string name)
    {
        var error = new InvalidKuboResponseException($"no link named \"{name}\" under {Block}");
        Assert.Equal((KuboErrorCause.PathNotFound, false), (error.Cause, error.IsDaemonAway));
    }

    [Fact]
    public void A_failed_collection_names_the_block_that_it_could_not_read()
    {
        Assert.Equal(Block, new RepoGcItem(null, $"could not retrieve links for {Block}: ipld: could not find {Block}").UnreadableBlock);
        Assert.Null(new RepoGcItem(null, "garbage collection aborted: could not retrieve some links").UnreadableBlock);
        Assert.Null(new RepoGcItem(Block, "").UnreadableBlock);
    }
}
