namespace Cluster.Consensus.Space;

/// <summary>
/// Decides how much removed content a peer gives up before its grace has passed. The peer pursues only those goals that it can reach, so
/// a pin that would not fit even without the removed content costs no grace. Does no I/O.
/// </summary>
public static class GraceRule
{
    /// <summary>Returns the bytes to free; 0 if that would not help.</summary>
    /// <param name="space">The space after a collection.</param>
    /// <param name="removedBytes">The size of the content that is in its grace.</param>
    public static long GetBytesToFree(RepoSpace space, long removedBytes)
    {
        ArgumentNullException.ThrowIfNull(space);
        if (!space.IsShort)
            return 0;

        // A repository can be larger than its limit, so this may be negative.
        var reachableRoom = space.Max - space.Size + Math.Min(removedBytes, space.Size);
        var roomForPins = space.GetPinsThatFit(reachableRoom).Sum(static pin => pin.Bytes);
        var goal = Math.Max(roomForPins, GetRoomForAdds(space, reachableRoom));
        return goal > space.Room ? space.Size + goal - space.Max : 0;
    }

    private static long GetRoomForAdds(RepoSpace space, long reachableRoom)
    {
        if (space.Room >= space.MinReserve)
            return 0;

        // The aim is twice the reserve, so that the next add does not cause the next collection.
        if (reachableRoom >= space.MinReserve)
            return Math.Min(2 * space.MinReserve, reachableRoom);

        // A peer that is nearly full of wanted content stays short whatever it gives up. It does so only when it can take no add at all.
        return space.Room == 0 ? Math.Min(space.MinGain, reachableRoom) : 0;
    }
}
