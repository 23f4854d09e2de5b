namespace Ballast.Cel.Tests.Syntax;

public sealed class SyntaxErrorTests
{
    private const string Start =
        "{'[', '{', '(', '.', '-', '!', 'true', 'false', 'null', NUM_FLOAT, NUM_INT, NUM_UINT, STRING, BYTES, IDENTIFIER}";

    [Theory]
    [InlineData("self.a >", "1:9", "mismatched input '<EOF>' expecting " + Start)]
    [InlineData("2 * * 3", "1:5", "extraneous input '*' expecting " + Start)]
    [InlineData("[1, 2] 3", "1:8", "extraneous input '3' expecting <EOF>")]
    [InlineData("{'a' 1}", "1:6", "mismatched input '1' expecting ':'")]
    [InlineData("5 ~ 4", "1:3", "token recognition error at: '~'")]
    public void Says_what_it_found_and_what_it_expected(string expression, string place, string problem) =>
        Assert.StartsWith(
            $"ERROR: <input>:{place}: Syntax error: {problem}\n | {expression}\n | ",
            Expressions.CompileError(expression),
            StringComparison.Ordinal
        );

    [Fact]
    public void Points_into_the_line_that_is_meant() =>
        Assert.Equal(
            "ERROR: <input>:2:4: undeclared reference to 'b' (in container '')\n | + (b)\n | ...^",
            Expressions.CompileError("1\n+\t(b)")
        );

    [Fact]
    public void Counts_characters_and_not_their_halves() =>
        Assert.Equal(
            "ERROR: <input>:1:8: undeclared reference to 'x' (in container '')\n | '🐈' == x\n | .．.....^",
            Expressions.CompileError("'🐈' == x")
        );

    [Fact]
    public void Words_of_other_languages_are_reserved() =>
        Assert.Equal("ERROR: <input>:1:1: reserved identifier: while\n | while\n | ^", Expressions.CompileError("while"));

    [Theory]
    [InlineData("has(1)", "1:5", "invalid argument to has() macro")]
    [InlineData("[1].all(x + 1, true)", "1:11", "argument must be a simple name")]
    [InlineData("[1].map(2, 3)", "1:8", "argument is not an identifier")]
    [InlineData("[1].all(a.b, c, true)", "1:10", "argument must be a simple name")]
    public void Macros_want_names(string expression, string place, string problem) =>
        Assert.StartsWith($"ERROR: <input>:{place}: {problem}\n", Expressions.CompileError(expression), StringComparison.Ordinal);

    [Theory]
    [InlineData("9223372036854775808")]
    [InlineData("18446744073709551616u")]
    [InlineData("1e999")]
    [InlineData("'\\ud800'")]
    public void Literals_have_to_fit(string expression) =>
        Assert.Contains("<input>:1:1: ", Expressions.CompileError(expression), StringComparison.Ordinal);

    [Fact]
    public void Comments_and_blanks_do_not_count() => Expressions.AssertTrue("// first\n 1 + // one\n\t1 == 2 // two");
}
