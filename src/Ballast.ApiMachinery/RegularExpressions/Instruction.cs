namespace Ballast.ApiMachinery.RegularExpressions;

/// <summary>One step of a compiled pattern. A thread that runs past the last one has found a match.</summary>
/// <param name="Operation">What it does.</param>
/// <param name="Offset">Where a jump or fork leads. It is relative, so a repetition can copy instructions as they are.</param>
/// <param name="Characters">What <see cref="Operation.Read"/> accepts.</param>
internal readonly record struct Instruction(Operation Operation, int Offset = 0, CharacterSet? Characters = null);

internal enum Operation
{
    Read,
    Jump,

    /// <summary>Goes both ways, and prefers the next instruction.</summary>
    ForkNext,

    /// <summary>Goes both ways, and prefers the jump.</summary>
    ForkJump,
    TextStart,
    TextEnd,
    LineStart,
    LineEnd,
    WordBoundary,
    NoWordBoundary,
}
