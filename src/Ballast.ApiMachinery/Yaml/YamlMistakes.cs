namespace Ballast.ApiMachinery.Yaml;

/// <summary>
/// Finds the slip behind a syntax error. The parser tells where it gave up, which for a tab or an open bracket is another line.
/// </summary>
internal static class YamlMistakes
{
    /// <param name="text">What was parsed.</param>
    /// <param name="line">Where the parser says that the error begins.</param>
    /// <param name="reached">How far it has looked ahead.</param>
    /// <param name="message">Its own words.</param>
    public static YamlSyntaxException Explain(string text, long line, long reached, string message)
    {
        var number = 0L;
        var blockIndent = int.MaxValue;
        var open = new Stack<(char Bracket, long Line)>();
        foreach (var row in text.AsSpan().EnumerateLines())
        {
            number++;
            var indent = row.IndexOfAnyExcept(' ');
            if (indent < 0 || indent > blockIndent || row.TrimStart() is [] or ['#', ..])
                continue;
            if (open.Count == 0 && number > reached)
                break;
            if (open.Count == 0 && row[indent] == '\t' && number >= line)
                return new(number, "the line is indented with a tab: use spaces");
            // Both come with text that was copied from a web page.
            if (number >= line - 1 && number <= reached && (row[indent] == '\u00A0' || row.Contains(":\u00A0", StringComparison.Ordinal)))
                return new(number, "the line has a no-break space: type a plain one");
            if (number == line && row.StartsWith("```", StringComparison.Ordinal))
                return new(number, "``` belongs to Markdown: remove the line");
            blockIndent = row.TrimEnd().TrimEnd("+-") is [.., ' ', '|' or '>'] ? indent : int.MaxValue;
            FollowBrackets(row, number, open);
        }
        if (open.TryPeek(out var last) && last.Line <= reached)
            return new(last.Line, $"the {last.Bracket} is never closed: add a {Closer(last.Bracket)}");
        return new(Math.Clamp(line, 1, Math.Max(number, 1)), message.TrimEnd('.') + Advice(message));
    }

    private static string Advice(string message) =>
        message.Contains("quoted scalar", StringComparison.Ordinal) ? ": check its quotes and backslashes"
        : message.Contains("cannot start any token", StringComparison.Ordinal) ? ": put the value in quotes"
        : message.Contains("mapping", StringComparison.OrdinalIgnoreCase) || message.Contains("expected", StringComparison.Ordinal)
            ? ": check the indentation, and that each key ends with \": \""
        : "";

    private static void FollowBrackets(ReadOnlySpan<char> row, long number, Stack<(char Bracket, long Line)> open)
    {
        var quote = '\0';
        var startsValue = true;
        for (var i = 0; i < row.Length; i++)
        {
            var c = row[i];
            if (quote != '\0')
            {
                i += c == '\\' && quote == '"' ? 1 : 0;
                quote = c == quote ? '\0' : quote;
                continue;
            }
            if (c == '#' && i > 0 && row[i - 1] == ' ')
                return;
            if (c is '"' or '\'' && startsValue)
                quote = c;
            else if (c is '[' or '{' && (startsValue || open.Count > 0))
                open.Push((c, number));
            else if (open.TryPeek(out var last) && c == Closer(last.Bracket))
                open.Pop();
            if (!char.IsWhiteSpace(c))
                startsValue = open.Count > 0 ? c is '[' or '{' or ',' or ':' : c is ':' or '-' && row[(i + 1)..] is [' ', ..];
        }
    }

    private static char Closer(char bracket) => bracket == '[' ? ']' : '}';
}
