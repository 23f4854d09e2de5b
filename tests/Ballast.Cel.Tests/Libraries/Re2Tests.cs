using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.RegularExpressions;

namespace Ballast.Cel.Tests.Libraries;

/// <summary>Regular expressions mean what they mean to upstream, not to .NET.</summary>
public sealed class Re2Tests
{
    [Theory]
    [InlineData("^a$", "a", true)]
    [InlineData("^a$", "a\n", false)]
    [InlineData("(?m)^b$", "a\nb\nc", true)]
    [InlineData("a.c", "a\nc", false)]
    [InlineData("(?s)a.c", "a\nc", true)]
    [InlineData(@"^\d$", "٣", false)]
    [InlineData(@"^\w+$", "ä", false)]
    [InlineData(@"^\pL+$", "äß", true)]
    [InlineData(@"^\p{Lu}\P{Lu}$", "Ää", true)]
    [InlineData(@"^[\pL\pN\pZ]{0,1000}$", "ä 1𐐀", true)]
    [InlineData(@"^\pL{0,1000}$", "ä🐈", false)]
    [InlineData(@"^\p{Greek}\p{Han}\P{Latin}\p{Yi}$", "λ𠀀яꀀ", true)]
    [InlineData(@"\p{Greek}", "abc", false)]
    [InlineData("^.$", "🐈", true)]
    [InlineData("^[^a]$", "🐈", true)]
    [InlineData("^[🐈-🐊]+$", "🐉🐊", true)]
    [InlineData("^[🐈-🐊]+$", "🐋", false)]
    [InlineData("^[[:alpha:]_-]+$", "a_-Z", true)]
    [InlineData("^[]a]+$", "]a", true)]
    [InlineData("^(?i:ab)c$", "ABc", true)]
    [InlineData("^(?i:ab)c$", "ABC", false)]
    [InlineData("^(?P<x>a)(?<y>b)$", "ab", true)]
    [InlineData("^a{2,3}$", "aaaa", false)]
    [InlineData("^a{,2}$", "a{,2}", true)]
    [InlineData(@"^\Qa.b\E$", "a.b", true)]
    [InlineData(@"^\x{1F408}\x41\101$", "🐈AA", true)]
    [InlineData("a||b", "zzz", true)]
    [InlineData("^(a|bc)*$", "abcbca", true)]
    [InlineData(@"a\b", "aä", true)]
    [InlineData("(?i)[^a]", "A", false)]
    [InlineData("(?i)^[j-l]σ$", "\u212aς", true)]
    [InlineData("a^*b", "ab", true)]
    [InlineData(@"^\Qab\E+$", "abb", true)]
    public void Matches(string pattern, string text, bool isMatch)
    {
        Assert.True(Patterns.TryGet(pattern, out var regex, out var problem), problem);
        Assert.Equal(isMatch, regex.IsMatch(text));
    }

    [Theory]
    [InlineData("a*", "baac", ",aa,")]
    [InlineData("", "🐈", ",")]
    [InlineData("a|ab", "abab", "a,a")]
    [InlineData("(?U)a+", "aa", "a,a")]
    [InlineData("^a", "aa", "a")]
    public void Finds_all_as_Go_does(string pattern, string text, string expected)
    {
        Assert.True(Patterns.TryGet(pattern, out var regex, out _));
        Assert.Equal(expected, string.Join(',', regex.Matches(text)));
    }

    /// <summary>Every group here reads a character. The two dialects differ in how they repeat one that does not.</summary>
    [Fact]
    public void Random_patterns_find_what_backtracking_finds()
    {
        var random = new Random(1);
        for (var i = 0; i < 2000; i++)
        {
            var (pattern, text) = (Sequence(2), random.GetString("ab ", random.Next(12)));
            Assert.True(Patterns.TryGet(pattern, out var regex, out var problem), problem);
            var expected = string.Join(',', System.Text.RegularExpressions.Regex.Matches(text, pattern));
            Assert.Equal((pattern, text, expected), (pattern, text, string.Join(',', regex.Matches(text))));
            Assert.Equal(expected.Length > 0, regex.IsMatch(text));
        }

        string Any(params string[] choices) => choices[random.Next(choices.Length)];
        string Atom(int depth) => random.Next(3) < depth ? $"({Sequence(depth - 1)}|{Sequence(depth - 1)})" : Any("a", "b", ".", "[^a]");
        string Sequence(int depth) =>
            Any("", "", "", "^", @"\b") + Atom(depth) + Atom(depth) + Any("$", "*", "+", "?", "*?", "??", "{0}", "{2,}", "{0,2}", "{1,3}?");
    }

    [Fact]
    public void Repeated_Unicode_classes_are_cheap()
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        Expressions.AssertTrue(@"lists.range(100).all(i, 'a'.matches(r'|\pL{900}' + string(i)))");
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 30 << 20);
    }

    /// <summary>By CEL's own count, each of these is well within the limit.</summary>
    [Theory]
    [InlineData("lists.range(5000).all(i, 'a'.matches('|(abcdefgh){1000}' + string(i)))")]
    [InlineData("lists.range(20000).map(i, 'aaaa').join().matches('(a?){1000}b')")]
    public void A_request_has_one_budget_for_compiling_and_matching(string expression)
    {
        using var request = CancellationScope.Begin(TestContext.Current.CancellationToken);
        Assert.Equal(413, Assert.Throws<StatusException>(() => Expressions.Evaluate(expression)).Code);
    }

    [Fact]
    public void Compiling_is_bounded_and_ends_with_the_request()
    {
        Assert.False(Patterns.TryGet(string.Concat(Enumerable.Repeat(@"\pL", 500)), out _, out _));

        using var ended = CancellationScope.Begin(new CancellationToken(canceled: true));
        Assert.Throws<OperationCanceledException>(() => Patterns.TryGet("never compiled before", out _, out _));
    }

    [Fact]
    public void A_wrong_constant_pattern_does_not_compile() =>
        Assert.Contains("invalid find argument", Expressions.CompileError("'a'.find('(')"), StringComparison.Ordinal);

    [Theory]
    [InlineData("(a", "missing closing ): `(a`")]
    [InlineData("a)", "unexpected ): `a)`")]
    [InlineData("[a", "missing closing ]: `[a`")]
    [InlineData("[b-a]", "invalid character class range: `b-a`")]
    [InlineData(@"\p{Klingon}", @"invalid character class range: `\p{Klingon}`")]
    [InlineData("*a", "missing argument to repetition operator: `*`")]
    [InlineData("a**", "invalid nested repetition operator: `**`")]
    [InlineData("a{1001}", "invalid repeat count: `{1001}`")]
    [InlineData("(a{100}){100}", "invalid repeat count: `{100}`")]
    [InlineData("(?=a)", "invalid or unsupported Perl syntax: `(?=`")]
    [InlineData(@"(a)\1", @"invalid escape sequence: `\1`")]
    [InlineData(@"a\", "trailing backslash at end of expression: ``")]
    public void Refuses_in_upstreams_words(string pattern, string problem)
    {
        Assert.False(Patterns.TryGet(pattern, out _, out var actual));
        Assert.Equal("error parsing regexp: " + problem, actual);
    }

    /// <summary>By trying, this would take longer than the universe is old.</summary>
    [Fact]
    public void Never_tries_one_way_after_another() =>
        Expressions.AssertTrue($"!'{new string('a', 50_000)}b'.matches('^(a*)*(a|a)*(a|aa)+$')");
}
