namespace Ballast.Commands;

/// <summary>Questions to the person at the terminal.</summary>
internal static class Prompt
{
    /// <summary>False if nobody is there. It is asked on standard error, which stays on the terminal when the output is piped.</summary>
    public static bool Confirm(string question)
    {
        if (Console.IsInputRedirected)
            return false;
        Console.Error.Write($"{question} [y/N] ");
        return Console.ReadLine()?.Trim() is "y" or "Y" or "yes";
    }
}
