namespace Ballast.Cel.Syntax;

/// <summary>A macro is known by its name, by the number of its arguments, and by whether it stands behind a dot.</summary>
internal readonly record struct MacroKey(string Name, int Arguments, bool IsMember);

/// <summary>Says what a call stands for; null if it is an ordinary call after all.</summary>
/// <exception cref="MacroException">The arguments are invalid for this macro.</exception>
internal delegate Expression? Macro(int position, Expression? target, Expression[] arguments);

internal sealed class MacroException(int position, string message) : Exception(message)
{
    public int Position => position;
}
