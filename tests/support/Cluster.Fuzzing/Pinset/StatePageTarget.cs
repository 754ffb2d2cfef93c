using Crdt;
using Crdt.States;

namespace Cluster.Fuzzing.PinStateTargets;

/// <summary>A page in the place of one of a valid state, and a link of a request.</summary>
public static class StatePageTarget
{
    /// <summary>Stages the changed state, which must be rejected.</summary>
    public static void Fuzz(ReadOnlySpan<byte> input, byte[][] state, ICrdtTransaction store)
    {
        var page = input.ToArray();
        var place = Math.Max(0, Array.FindIndex(state, each => page.Length > 0 && each[0] == page[0]));
        var verifier = new StateVerifier();
        try
        {
            for (var i = 0; verifier.Accept(i == place ? page : state[i]); i++)
                StateMerge.Stage(store, i, i == place ? page : state[i]);
        }
        catch (CrdtFormatException)
        {
            Check.That(!input.SequenceEqual(state[place]), "a valid state is rejected");
            return;
        }

        Check.That(input.SequenceEqual(state[place]), "a changed state is accepted");
    }

    /// <summary>Reads a link, which must be written again in the same form.</summary>
    public static void FuzzLink(ReadOnlySpan<byte> input)
    {
        MissingLink link;
        try
        {
            link = MissingLink.Parse(input);
        }
        catch (CrdtFormatException)
        {
            return;
        }

        Check.That(input.SequenceEqual(link.ToBytes()), "a link is not stable");
    }
}
