using System.Text.RegularExpressions;
using Ballast.Integration.Tests.Clusters;
using Ballast.Integration.Tests.Documents;
using Ballast.Integration.Tests.Hosts.Platforms;

namespace Ballast.Integration.Tests.Hosts.Apply;

/// <summary>An operator at the laptop, who types only what a page of the manual says, and expects the output that it quotes.</summary>
/// <param name="variables">Those of the operator's shell, as <c>export</c> takes them.</param>
internal sealed partial class Reader(SshDatacenter laptop, string variables)
{
    private string _page = "";
    private string _text = "";
    private string _output = "";

    /// <summary>What stands here for the page's examples, such as a host's name or a time.</summary>
    public Dictionary<string, string> Examples { get; } = [];

    /// <summary>Where a page and the cluster disagree. They are collected, because each run needs a new cluster.</summary>
    public List<string> Surprises { get; } = [];

    /// <param name="page">Below <c>docs</c>.</param>
    public void Open(string page) => (_page, _text) = (page, Plain(File.ReadAllText(Path.Combine(ConsoleCommand.Root(), "docs", page))));

    /// <param name="more">Such as <c>--yes</c>, where the page says to confirm.</param>
    public async Task TypeAsync(string command, string more = "", int code = 0)
    {
        var result = await RunAsync(command, more);
        Note($"{command} {more}", result);
        if (result.Code != code)
            Surprises.Add($"{_page}: `{command}` exits with {result.Code}");
    }

    /// <summary>Types a command again and again, until it succeeds and its output matches.</summary>
    public async Task RepeatAsync(string command, string until = "")
    {
        ShellResult? last = null;
        try
        {
            await TestCluster.EventuallyAsync(
                async () => (last = await RunAsync(command, "")).Code == 0 && Regex.IsMatch(last.Output, until),
                Laptop.Timeout,
                command
            );
        }
        finally
        {
            if (last is not null)
                Note(command, last);
        }
    }

    /// <summary>The last command has printed something that the page only describes.</summary>
    public void Finds(string pattern)
    {
        if (!Regex.IsMatch(_output, pattern))
            Surprises.Add($"{_page}: nothing like /{pattern}/ is printed");
    }

    /// <summary>The page quotes this, and the last command has printed it.</summary>
    public void Sees(string quote)
    {
        IsOnThePage(quote);
        if (!Plain(_output).Contains(Here(quote), StringComparison.Ordinal))
            Surprises.Add($"{_page}: \"{quote}\" is not printed");
    }

    private Task<ShellResult> RunAsync(string command, string more)
    {
        IsOnThePage(command);
        return laptop.RunAsync($"export {variables}; {Here(command)} {more}", limit: TimeSpan.FromMinutes(15));
    }

    private void IsOnThePage(string words)
    {
        if (!_text.Contains(words, StringComparison.Ordinal))
            Surprises.Add($"{_page} does not say: {words}");
    }

    private void Note(string command, ShellResult result)
    {
        _output = result.Error + result.Output;
        laptop.Site.Print($"$ {command}\n{_output}");
    }

    private string Here(string text) =>
        Examples.Aggregate(text, (done, pair) => done.Replace(pair.Key, pair.Value, StringComparison.Ordinal));

    /// <summary>Columns are as wide as their longest entry, so spaces do not count.</summary>
    private static string Plain(string text) => Spaces().Replace(text, " ");

    [GeneratedRegex(" +")]
    private static partial Regex Spaces();
}
