namespace Ballast.ComponentBase.Waiting;

/// <summary>
/// Whether a peer has answered promptly several times in a row, up to now. Only such a peer shows that another one is at fault: when all
/// are slow, or this process is, there is none. See docs/decisions/0070-slow-is-not-dead.md. Safe for concurrent use.
/// </summary>
/// <param name="answers">How many in a row it takes.</param>
/// <param name="longestGap">Between two answers in a row, and since the last.</param>
public sealed class PromptStreak(int answers, TimeSpan longestGap, TimeProvider time)
{
    private readonly Lock _gate = new(); // Guards the fields below.
    private int _inARow;
    private long _answeredAt;

    public bool IsPrompt => InARow >= answers;

    /// <summary>Zero if the last answer is too long ago.</summary>
    public int InARow
    {
        get
        {
            lock (_gate)
                return time.GetElapsedTime(_answeredAt) <= longestGap ? _inARow : 0;
        }
    }

    /// <param name="isGood">False for a failure or a refusal, which ends the streak.</param>
    public void Answered(bool isGood = true)
    {
        lock (_gate)
        {
            _inARow = isGood ? Math.Min(InARow + 1, answers) : 0;
            _answeredAt = time.GetTimestamp();
        }
    }
}
