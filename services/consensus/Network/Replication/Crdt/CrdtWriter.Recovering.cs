using Cluster.Storage;
using Crdt;

namespace Cluster.Consensus.CrdtReplication;

/// <content>Handles failed writes: no acknowledged operation is lost, and no input blocks others.</content>
internal sealed partial class CrdtWriter
{
    /// <summary>Writes one input of a failed write separately, before new operations, so that neither fails or delays the other.</summary>
    private void RetryNextInput()
    {
        List<CrdtInput> inputs = [_retryInputs.Dequeue()];
        var output = new CrdtOutput();
        try
        {
            WriteAsOne(inputs, [], output);
        }
        catch (Exception e)
        {
            Recover(inputs, alone: true, e);
            Reopen();
            return;
        }

        Written(inputs, output);
    }

    /// <summary>The core's memory is ahead of the store, and one of the inputs may be the reason.</summary>
    private void Recover(List<CrdtInput> inputs, bool alone, Exception e)
    {
        CrdtLog.WriteFailed(_logger, e.Message);
        _reloadRequired = true;
        _applied.Clear();
        _wanted.Clear();
        _projection.Clear();
        if (e is StorageException || (alone && inputs.Count <= 1))
        {
            // Lost inputs are repeated: blocks are requested, announcements are broadcast again.
            foreach (var input in inputs)
            {
                if (input is CrdtInput.BlockReceived arrived && e is not StorageException)
                    CrdtLog.BadBlock(_logger, arrived.Block.ToString(), e.Message);
                (input as CrdtInput.Step)?.Done.TrySetException(e);
                Complete(input);
            }
        }
        else
        {
            foreach (var input in inputs)
                _retryInputs.Enqueue(input);
        }

        _inbox.SignalWriter();
    }

    /// <summary>
    /// Creates the core again if its memory is ahead of the store. If that fails, the write fails without an effect, and the next one retries: a core with nodes
    /// that were never written would create links to missing blocks.
    /// </summary>
    private void Reopen()
    {
        if (!_reloadRequired)
            return;
        try
        {
            _core = MerkleCrdt.Open(_reader);
            _reloadRequired = false;
        }
        catch (Exception e)
        {
            CrdtLog.WriteFailed(_logger, e.Message);
            throw;
        }
    }
}
